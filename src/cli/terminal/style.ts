/**
 * Defines colours by their meaning, and escapes all text before it is written to a terminal. This is the only importer
 * of chalk, which is loaded only if colours are used, because it slows down the start.
 */
import type { ChalkInstance } from 'chalk';
import { escapeLine } from '../../runtime/text/encode-text.js';

export interface Style {
  good(text: string): string;
  bad(text: string): string;
  warning(text: string): string;
  faint(text: string): string;
  strong(text: string): string;
  /** Applies one of several colours, chosen by number, for example to tell members apart. */
  tint(n: number, text: string): string;
}

/**
 * A placeholder for the start of zkd's own colour codes, which is replaced when the text is written. The placeholder is
 * random, so untrusted text cannot contain it. Only zkd's own codes therefore become colours, and all others are
 * escaped.
 */
const COLOUR_MARKER = `\uE000${Math.random().toString(36).slice(2)}[`;

const unstyled = (text: string): string => text;
export const PLAIN_STYLE: Style = {
  good: unstyled,
  bad: unstyled,
  warning: unstyled,
  faint: unstyled,
  strong: unstyled,
  tint: (_, text) => text,
};

/**
 * Returns a function that applies a colour. It uses only the colour's codes, so that chalk never processes the text.
 */
function toPainter(paint: ChalkInstance): (text: string) => string {
  const [on, off] = paint(' ').split(' ').map(markColourCodes) as [string, string];
  return (text) => (text === '' ? '' : on + text + off);
}

/**
 * Loads the style of a stream, with or without colours. Styled text must be written through {@link asLine} or {@link
 * asMessage}.
 */
export async function loadStyle(hasColour: boolean): Promise<Style> {
  if (!hasColour) return PLAIN_STYLE;
  const { Chalk } = await import('chalk');
  // chalk itself ignores NO_COLOR, so the level is set explicitly.
  const chalk = new Chalk({ level: 1 });
  const { cyan, yellow, green, magenta, blue, cyanBright, greenBright, magentaBright } = chalk;
  const tints = [cyan, yellow, green, magenta, blue, cyanBright, greenBright, magentaBright].map(toPainter);
  return {
    good: toPainter(green),
    bad: toPainter(chalk.red),
    warning: toPainter(yellow),
    faint: toPainter(chalk.dim),
    strong: toPainter(chalk.bold),
    tint: (n, text) => tints[Math.abs(n) % tints.length]?.(text) ?? text,
  };
}

/** Marks the colour codes in a line as zkd's own. All other codes in it must have been escaped before. */
export const markColourCodes = (line: string): string => line.replaceAll('\u001B[', COLOUR_MARKER);

/** Escapes the text so that it is exactly one line, whatever it contains. zkd's own colours are kept. */
export const asLine = (text: string): string => escapeLine(text).replaceAll(COLOUR_MARKER, '\u001B[');

/**
 * Formats a message for stderr. It may have several lines. All but the first are indented, so that untrusted text
 * cannot imitate a message of zkd.
 */
export function asMessage(text: string): string {
  const lines = text.split('\n').map((line, index) => {
    const needsIndent = index > 0 && line !== '' && !line.startsWith('  ');
    return asLine(needsIndent ? `  ${line}` : line);
  });
  return lines.join('\n');
}
