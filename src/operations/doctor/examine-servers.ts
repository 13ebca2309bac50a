/** Joins the reading of the facts with the only decision that it depends on. */
import { hasStall } from './checks/stalls.js';
import { readFacts } from './examine/examine.js';
import type { DoctorRequest } from './examine/request.js';
import type { Facts } from './facts.js';

export const examine = (request: DoctorRequest): Promise<Facts> => readFacts(request, hasStall);
