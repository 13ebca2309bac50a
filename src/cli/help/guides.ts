/** The page of the manual that explains each command. */

/** Maps a page to the commands and topics that it explains. The longest name that matches a command counts. */
const GUIDES: Readonly<Record<string, readonly string[]>> = {
  'backup.md': ['cluster backup', 'cluster restore'],
  'ci.md': ['cluster run'],
  'compose.md': ['compose'],
  'configuration.md': ['config'],
  'connecting.md': ['remote'],
  'copy.md': ['znode cp', 'znode diff', 'znode export', 'znode import', 'znode mv'],
  'deploy.md': [
    'containers drain',
    'containers exec',
    'containers logs',
    'containers restart',
    'containers rm',
    'containers rollout',
    'containers run',
    'containers start',
    'containers stop',
    'containers undrain',
    'containers wait',
  ],
  'disk.md': ['cluster df', 'cluster purge'],
  'doctor.md': ['doctor'],
  'drills.md': ['cluster drill', 'cluster fault', 'cluster heal', 'cluster trace'],
  'ensembles.md': ['cluster'],
  'getting-started.md': ['help'],
  'health.md': ['cluster query', 'cluster status', 'cluster top', 'cluster wait', 'session'],
  'installation.md': ['completion'],
  'locks.md': ['lock', 'leader'],
  'outage.md': ['cluster helper-pod', 'cluster unpack'],
  'registry.md': ['containers', 'lb'],
  'repair.md': ['cluster rescue'],
  'security.md': ['cluster user'],
  'ui.md': ['ui'],
  'undo.md': ['znode history', 'znode restore'],
  'znodes.md': ['znode'],
};

export function guideOf(command: string): string | undefined {
  const matches = Object.entries(GUIDES).flatMap(([page, names]) =>
    names.filter((name) => `${command} `.startsWith(`${name} `)).map((name) => ({ page, name })),
  );
  return matches.toSorted((a, b) => b.name.length - a.name.length)[0]?.page;
}
