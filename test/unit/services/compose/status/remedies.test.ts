import { describe, expect, it } from 'vitest';
import type { ContainerSummary } from '../../../../../src/engine/index.js';
import { advice, cmd } from '../../../../../src/runtime/text/suggestion.js';
import type { Project } from '../../../../../src/services/compose/project/index.js';
import { describeDeployment, startWithProject } from '../../../../../src/services/compose/status/remedies.js';

const UP = cmd`zkd compose up`;
const PROJECT = {
  name: 'shop',
  services: [{ name: 'web', registeredNames: ['api'], configFiles: [{ path: '/a.json' }] }],
  inactiveServices: [{ name: 'debug' }],
} as unknown as Project;

function containerOf(project: string, service: string): ContainerSummary {
  const labels = {
    'com.docker.compose.project': project,
    'com.docker.compose.service': service,
    'com.docker.compose.config-hash': 'h',
  };
  return { labels } as unknown as ContainerSummary;
}

describe('the status of a project', () => {
  const { includes, delivers } = describeDeployment(PROJECT, UP, true);

  it('expects the containers of its active services', () => {
    expect(includes(containerOf('shop', 'web'))).toBe(true);
    expect(includes(containerOf('shop', 'debug'))).toBe(false);
    expect(includes(containerOf('other', 'web'))).toBe(false);
  });

  it('leaves only the files of x-zkd.config to "up"', () => {
    expect([delivers('api', '/a.json'), delivers('api', '/b.json'), delivers('db', '/a.json')]).toEqual([
      true,
      false,
      false,
    ]);
  });

  it.each([
    [cmd`zkd cluster up shop`, 'zkd compose up'],
    [advice`Start it: ${cmd`zkd cluster start shop`}`, 'Start it: zkd compose up'],
    [cmd`zkd cluster up shop --accept-data-loss`, 'zkd cluster up shop --accept-data-loss'],
    [cmd`zkd cluster logs shop`, 'zkd cluster logs shop'],
  ])('turns "%s" into "%s"', (suggestion, expected) => {
    expect(String(startWithProject(suggestion, UP))).toBe(expected);
  });
});
