/** The way back after `compose down`. A script stands in for the broker, which `soak/compose-kafka` really runs. */
// @module-tag compose
import { expect, it } from 'vitest';
import { defineServers, type Layout } from '../support/machines/compose-project.js';
import { isSoak } from '../support/run/long-forms.js';
import { IMAGE, useEnsembles } from '../support/scenario.js';
import { ComposeUser } from '../support/scenarios/compose-user.js';

const ensembles = useEnsembles();
const CASES: [Layout, number][] = isSoak
  ? [
      ['bitnami', 1],
      ['confluent', 3],
    ]
  : [['official', 1]];

it.each(CASES)(
  'the data of the %s layout with %i servers comes back only with evidence',
  { timeout: 600_000 },
  async (layout, size) => {
    const name = ensembles.name();
    const user = await ComposeUser.start(name, { services: await defineServers(ensembles, layout, size) });
    const path = `/${name}/cluster/id`;
    await user.zkd(`znode create ${path} '{"id":"${name}"}' --parents`);
    const volumes = await user.listVolumes();
    await user.compose('down --timeout 0');
    await user.up();
    await user.zkd(`znode create ${path} '{"id":"new"}' --parents`);

    const { conclusion, checks } = await user.askDoctor();
    expect(checks.map(({ id }) => id)).not.toContain('earlier-data');
    expect(conclusion.summary).toContain('Its data begins at');
    expect(conclusion.nextSteps.join()).toMatch(new RegExp(volumes.join('|')));
    expect(conclusion.nextSteps.join()).not.toContain('znode restore');

    const error = `java.lang.RuntimeException: Invalid cluster.id in: meta.properties. Expected new, but read ${name}`;
    user.file.services['kafka'] = { image: IMAGE, entrypoint: ['sh', '-c', `echo ${error}; exit 1`] };
    user.file.services['mute'] = { image: IMAGE, entrypoint: ['false'], logging: { driver: 'none' } };
    await user.up();
    const report = await user.askDoctor();
    const [stop, copy, recreate, finish] = report.conclusion.nextSteps;
    expect(report.conclusion.causes).toEqual([expect.stringContaining('the service kafka needs')]);
    expect(report.checks.find(({ id }) => id === 'applications')?.message).toContain('mute-1: its log is unavailable');
    expect(finish).toContain('kafka.md');
    for (const step of [stop, copy, recreate]) await user.follow(step);
    await expect(user.follow(copy)).rejects.toThrow('the volume is not empty');

    await user.compose('down --timeout 0');
    await user.up();
    expect(await user.zkd(`znode get ${path}`)).toContain(`"${name}"`);
    expect((await user.askDoctor()).checks.map(({ id }) => id)).not.toContain('earlier-data');
  },
);
