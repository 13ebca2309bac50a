/** Formats registered containers for people. */
import type { ContainerRow, Registration, RegistrationEvent } from '../../../services/registry/index.js';
import { formatServer } from '../../../zookeeper/index.js';
import { renderFields, type Field } from '../../terminal/fields.js';
import type { Style } from '../../terminal/style.js';
import { imageColumn } from '../common/image-column.js';
import type { ListView } from '../common/list.js';
import { changeLabel } from '../common/change-colours.js';

export function addressOf({ address, port }: ContainerRow): string {
  if (address === null) return '-';
  return port === null ? address : formatServer({ host: address, port });
}

/** Formats an age in the largest unit that gives at least 1, rounded down. */
export function formatAge(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const units = [
    ['d', 86_400],
    ['h', 3600],
    ['m', 60],
  ] as const;
  const [unit, size] = units.find(([, unitSeconds]) => seconds >= unitSeconds) ?? ['s', 1];
  return `${Math.floor(seconds / size)}${unit}`;
}

export const formatAgeSince = (time: string | null, now: Date): string =>
  time === null ? '-' : formatAge(now.getTime() - Date.parse(time));

export const stateOf = ({ container }: ContainerRow): string => container?.state ?? '-';

/** Returns why the registration is not usable, in a word or two, or an empty string if it is usable. */
export function noteOf({ problem, stale, usable, drained, container }: Registration): string {
  if (problem !== null) return `record ${problem}`;
  if (stale) return 'stale';
  if (drained) return 'draining';
  if (usable) return '';
  return container?.health === 'unhealthy' || container?.health === 'starting' ? container.health : 'out of service';
}

export const noteOfRow = (row: ContainerRow): string =>
  row.id === null ? `not registered: ${row.cause}` : noteOf(row);

function colouredNote(registration: Registration, style: Style): string {
  const note = noteOf(registration);
  if (note === '') return '';
  return registration.stale || registration.problem !== null ? style.bad(note) : style.warning(note);
}

const rowNote = (row: ContainerRow, style: Style): string =>
  row.id === null ? style.warning(noteOfRow(row)) : colouredNote(row, style);

export const registrationList = (style: Style, now: Date): ListView<ContainerRow> => ({
  name: ({ service, id, name }) => (id === null ? name : `${service}/${id}`),
  columns: [
    { title: 'SERVICE', cell: ({ service }) => service },
    { title: 'ID', cell: ({ id }) => id ?? '-' },
    { title: 'ADDRESS', cell: addressOf },
    { title: 'CONTAINER', dropOrder: 5, cell: ({ container }) => container?.name ?? '-' },
    { ...imageColumn(({ container }) => container?.image ?? '-'), dropOrder: 1 },
    { title: 'STATE', dropOrder: 4, cell: stateOf },
    { title: 'HEALTH', dropOrder: 3, cell: ({ container }) => container?.health ?? '-' },
    { title: 'AGE', dropOrder: 2, cell: ({ registeredAt }) => formatAgeSince(registeredAt, now) },
    { title: 'FORMAT', wide: true, cell: ({ format }) => format ?? '-' },
    { title: 'SESSION', wide: true, cell: ({ session }) => session ?? '-' },
    { title: 'HOST', wide: true, cell: ({ container }) => container?.host ?? '-' },
    { title: 'TAGS', wide: true, cell: ({ tags }) => tags.join(',') || '-' },
    { title: 'NOTE', isNote: true, cell: (row) => rowNote(row, style) },
  ],
});

/** Formats one registration, one field on each line. */
export function renderRegistration(registration: Registration, style: Style): string[] {
  const { container, tags, metadata, session } = registration;
  const metadataEntries = Object.entries(metadata).map(([key, value]) => `${key}=${value}`);
  const details: readonly Field[] = [
    ['Service', registration.service],
    ['Id', registration.id],
    ['Name', registration.name],
    ['Address', addressOf(registration)],
    ['Path', registration.path],
    ['Format', registration.format],
    ['Session', session ?? 'none: it outlives its writer'],
    ['Registered', registration.registeredAt],
    ['Weight', String(registration.weight)],
    ['Tags', tags.join(', ') || '-'],
    ['Metadata', metadataEntries.join(', ') || '-'],
    ['Container', container ? `${container.name} (${container.id.slice(0, 12)}) on ${container.host}` : '-'],
    ['Image', container?.image ?? '-'],
    ['State', stateOf(registration)],
    ['Health', container?.health ?? '-'],
    ['Note', colouredNote(registration, style) || '-'],
  ];
  return renderFields(details, style);
}

/** Formats one change of a registration as a line. */
export function renderRegistrationEvent({ type, time, registration }: RegistrationEvent, style: Style): string {
  const { service, id } = registration;
  const note = type === 'down' ? '' : noteOf(registration);
  const details = [addressOf(registration), note].filter((detail) => detail !== '' && detail !== '-');
  const suffix = style.faint(`  ${details.join(', ')}`);
  return `${style.faint(time)} ${changeLabel(type, 7, style)} ${service}/${id}${suffix}`.trimEnd();
}
