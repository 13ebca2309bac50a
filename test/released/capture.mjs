// Creates the samples of a released commit: builds it, has it store something of every kind, and records what it
// stored. Usage, as root: node test/released/capture.mjs vN COMMIT
// It overwrites nothing, because samples are never changed. Needs the images of `bin/setup`.
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { execa } from 'execa';
import {
  captureBalancer,
  captureCertificate,
  captureExport,
  captureFiles,
  captureRemotes,
  captureZnodes,
  killApplies,
  killMove,
  startContainers,
} from './capture/data.mjs';
import {
  captureAdmin,
  captureAliased,
  captureExternalBackup,
  captureOne,
  captureRestore,
  captureThree,
} from './capture/ensembles.mjs';
import { captureAbandonedRun } from './capture/faults.mjs';
import { captureAdoption, captureRecovery } from './capture/interrupted.mjs';
import {
  ABANDONED,
  ADMIN,
  ALIASED,
  BALANCER,
  buildRelease,
  children,
  CONTAINERS,
  docker,
  EXTERNAL,
  formatSamples,
  IMAGE,
  ONE,
  out,
  RECOVERED,
  releaseFolder,
  replaced,
  RESTORED,
  SECURE,
  start,
  THREE,
  work,
} from './capture/release.mjs';
import { captureSecure, LONG_LIFETIMES } from './capture/secure.mjs';
import { captureRollout, captureRun, captureService, captureTerm, SERVICE_CONTAINERS } from './capture/services.mjs';
import { captureSwarm } from './capture/swarm.mjs';

try {
  if (existsSync(join(releaseFolder, 'ensemble.json'))) throw new Error(`${releaseFolder} has its samples already`);
  await buildRelease(LONG_LIFETIMES);
  replaced.set(await docker('info', '--format', '{{.ID}}'), '00000000-0000-4000-8000-000000000001');
  replaced.set(await docker('image', 'inspect', '--format', '{{.Id}}', IMAGE), `sha256:${'0'.repeat(64)}`);
  replaced.set(readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim(), 'id-of-the-boot');
  replaced.set(out, '/folder-of-the-samples');
  await captureRemotes();
  await captureAdmin();
  await captureAdoption();
  await captureRecovery();
  await captureExternalBackup();
  await captureAliased();
  await captureSwarm('swarm.json');
  await captureSwarm('secure-swarm.json', { isSecure: true });
  await captureSecure();
  await captureAbandonedRun();
  await captureThree();
  await captureRestore();
  const { session, credential } = await captureOne();
  await captureExport();
  await startContainers();
  await captureBalancer(session);
  await captureCertificate();
  await captureFiles();
  await killMove(session);
  await killApplies(session);
  await captureZnodes(session, credential);
  await captureService(session);
  await captureRollout();
  await captureRun();
  await captureTerm();
  await session.close();
  cpSync(out, releaseFolder, { recursive: true, force: false, errorOnExist: true });
  await formatSamples();
} finally {
  for (const child of children) child.kill('SIGKILL');
  await Promise.all(children);
  await execa('docker', ['rm', '--force', '--volumes', BALANCER, EXTERNAL, ...CONTAINERS, ...SERVICE_CONTAINERS], {
    reject: false,
  });
  for (const name of [THREE, ONE, RESTORED, SECURE, ALIASED, ABANDONED, ADMIN, RECOVERED])
    await start(['cluster', 'down', name, '--volumes']);
  rmSync(work, { recursive: true, force: true });
}
