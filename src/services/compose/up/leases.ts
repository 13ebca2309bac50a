/** A service's lease ends with the session, but `compose up` takes it several times in one session. */
import { releaseLease, serviceLeasePath } from '../../registry/index.js';
import type { ProjectService } from '../project/index.js';
import type { ProjectUpContext } from './context.js';

export async function releaseServiceLeases(
  { registeredNames }: ProjectService,
  { engine, session }: ProjectUpContext,
): Promise<void> {
  if (registeredNames.length === 0) return;
  const { id } = await engine.identify();
  await Promise.all(registeredNames.map((name) => releaseLease(session, serviceLeasePath(id, name))));
}
