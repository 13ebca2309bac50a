import { describe, expect, it } from 'vitest';
import { isClusterName, projectEnsembleName } from '../../../../src/cluster/index.js';

describe("the name of a project's ensemble", () => {
  it('is that of the project if an ensemble can have it', () => {
    expect(projectEnsembleName('my-app')).toBe('my-app');
  });

  it('is valid, and differs for each project', () => {
    const long = 'a'.repeat(40);
    const names = ['my-app', 'my_app', 'my__app', 'app-', 'app_', `${long}1`, `${long}2`].map(projectEnsembleName);
    expect(names.filter((name) => !isClusterName(name))).toEqual([]);
    expect(new Set(names).size).toBe(names.length);
  });

  it('stays the same in every release, because it leads to the data', () => {
    expect(projectEnsembleName('my_app')).toBe('my-app-a63cdf');
  });
});
