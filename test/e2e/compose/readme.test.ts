/** Deploys the compose file of the README. */
// @module-tag compose
import { expect, it } from 'vitest';
import { createProject } from '../../support/compose-project.js';
import { freePort } from '../../support/free-port.js';
import { IMAGE, useEnsembles } from '../../support/scenario.js';
import { HAPROXY } from '../../support/scenarios/balanced-services.js';
import { findCodeBlock, readManual } from '../../support/scenarios/manual-section.js';

const ensembles = useEnsembles();

/** It stands in for nginx, because no image can be pulled. */
const WEB = String.raw`FROM ${HAPROXY}
USER root
RUN printf '%s\n' 'frontend web' 'mode http' 'bind :80' 'timeout client 5s' \
  'http-request return content-type text/plain string hello' >/web.cfg
ENTRYPOINT []
CMD ["haproxy", "-db", "-n", "100", "-f", "/web.cfg"]`;

it("the README's compose file starts two registered replicas behind a balancer", async () => {
  const project = await createProject(ensembles);
  const port = await freePort();
  const file = findCodeBlock(readManual('README.md'), 'x-zkd:')
    .replace('size: 3', 'size: 1')
    .replace('nginx:1.28', await project.buildImage('1', WEB))
    .replace('8080', String(port));
  await project.write(file);
  const env = { ZKD_CLUSTER_IMAGE: IMAGE, ZKD_CLIENT_PORT: 'auto', ZKD_LB_IMAGE: HAPROXY };

  const up = await project.zkd(['compose', 'up'], { env });

  expect(up.exitCode, up.stdout + up.stderr).toBe(0);
  const response = await fetch(`http://127.0.0.1:${port}/`);
  expect(await response.text()).toBe('hello');
  const listed = await project.zkd(['containers', 'ls', 'web', '--cluster', project.name, '--output', 'name']);
  expect(listed.stdout.trim().split('\n')).toHaveLength(2);
});
