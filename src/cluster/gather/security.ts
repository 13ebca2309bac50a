/** Reads what the plan of TLS needs: certificates, trusted users, keys and sessions. */
import type { Engine } from '../../engine/index.js';
import { PROBE_TIMEOUT_MS, viewMembers, type ViewOptions } from '../health/view.js';
import { imageVersion } from '../model/image-version.js';
import { isDue } from '../model/security.js';
import { addressOf, membersOf } from '../observe/addresses.js';
import type { ObservedEnsemble } from '../observe/observe.js';
import { findOtherKeys } from '../observe/security/rotation.js';
import { findOtherUsers } from '../observe/security/trust.js';
import { hasBadCertificate } from '../observe/servers/probe-member.js';
import { findEngineName } from '../plan/engine-name.js';
import { nextSecurity, refuseVersion, SESSIONS_NAMED, type SecurityPlan } from '../plan/plan-security.js';
import { planUserUpdates, withRemovals } from '../plan/plan-users.js';
import type { UpRequest } from '../plan/up-request.js';
import type { UpContext } from './up-context.js';

/** Undefined for a plain ensemble. */
export async function planSecurity(
  request: UpRequest,
  observed: ObservedEnsemble,
  context: UpContext,
): Promise<SecurityPlan | undefined> {
  const { engine, probe: ask, signal } = context;
  const { record } = observed;
  const security = nextSecurity(request, observed, findEngineName(request, observed, context));
  if (!security || !record) return security && { security, restarts: new Map(), questions: [] };
  if (!record.security) refuseVersion(request.name, imageVersion(await engine.findImage(record.image.id)));
  const probe = { probe: ask, timeoutMs: PROBE_TIMEOUT_MS, signal };
  const isClosing = security.goal === 'only' && record.security?.goal !== 'only';
  const [{ members }, behind, questions] = await Promise.all([
    viewMembers(engine, observed, probe),
    record.security ? findOtherUsers(engine, observed, security) : [],
    isClosing ? closingQuestions(engine, observed, probe) : [],
  ]);
  const due = members.filter(
    ({ health }) => hasBadCertificate(health) || (health.expiresAt && isDue(health.expiresAt)),
  );
  const withOldKeys = record.settings.ephemeral ? await findOtherKeys(engine, observed) : [];
  const restarts = new Map([
    ...withOldKeys.map((id) => [id, 'rotate the keys'] as const),
    ...due.map(({ id }) => [id, 'a new certificate'] as const),
  ]);
  const userUpdates = planUserUpdates(observed, security, record.hosts ? [] : behind, members);
  return { security: withRemovals(observed, security, behind), restarts, userUpdates, questions };
}

/** Servers do not say which of their clients are plain, so all are named. */
async function closingQuestions(
  engine: Engine,
  observed: ObservedEnsemble,
  { probe: ask, ...how }: ViewOptions,
): Promise<string[]> {
  const answers = await Promise.all(
    membersOf(observed).map(async (member) => {
      const address = await addressOf(engine, observed, member);
      return address && ask(address, 'cons', how).catch(() => undefined);
    }),
  );
  const sessions = Array.from(
    answers.join('\n').matchAll(/\/(\S+):\d+\[.*\bsid=(0x[\da-f]+)/g),
    ([, from, id]) => `${id} from ${from}`,
  );
  const more = sessions.length > SESSIONS_NAMED ? [`${sessions.length - SESSIONS_NAMED} more`] : [];
  const named =
    [...sessions.slice(0, SESSIONS_NAMED), ...more].join(', ') || (answers.every(Boolean) ? 'none' : 'unknown');
  return [`that clients without a certificate are locked out, unless --allow-plain is given (sessions now: ${named})`];
}
