/** Recognizes the fixes that replace the files of a server. Pure. */
import { REPLACE_DATA } from '../patterns/pattern.js';
import { REPLACE_KEEPER_DATA } from './other/keeper.js';

export const replacesData = (fix: string): boolean =>
  [REPLACE_DATA, REPLACE_KEEPER_DATA].some((step) => fix.includes(step));
