/** The page of the manual that explains each command. */

/** Maps a page to the commands and topics that it explains. The longest name that matches a command counts. */
const GUIDES: Readonly<Record<string, readonly string[]>> = {
  'backup.md': ['cluster backup', 'cluster restore'],
  'ci.md': ['cluster run'],
  'compose.md': ['compose'],
  'configuration.md': ['config'],
  'connecting.md': ['remote'],
  'doctor.md': ['doctor', 'cluster query', 'cluster status', 'cluster top', 'cluster wait', 'session'],
  'drills.md': ['cluster drill', 'cluster fault', 'cluster heal', 'cluster trace'],
  'ensembles.md': ['cluster'],
  'getting-started.md': ['help'],
  'installation.md': ['completion'],
  'locks.md': ['lock', 'leader'],
  'outage.md': ['cluster df', 'cluster purge', 'cluster rescue'],
  'runbooks.md': ['cluster helper-pod', 'cluster unpack'],
  'security.md': ['cluster user'],
  'services.md': ['containers', 'lb'],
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
