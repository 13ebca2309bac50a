/** The colours for kinds of changes, shared by all watch commands. */
import type { Style } from '../../terminal/style.js';

const COLOURS = {
  created: 'good',
  up: 'good',
  changed: 'warning',
  acl: 'warning',
  children: 'strong',
  deleted: 'bad',
  down: 'bad',
} as const;

export const changeLabel = (type: keyof typeof COLOURS, width: number, style: Style): string =>
  style[COLOURS[type]](type.padEnd(width));
