/** Describes what a restore does to the versions into which an application reads a meaning. */
import { cmd } from '../../../runtime/text/suggestion.js';
import type { VersionReport, VersionResult } from '../../../znodes/index.js';
import { formatNodeCount } from '../../terminal/node-progress.js';
import { describeCost } from '../znode/counters.js';

export function describeRaisedVersions(report: VersionReport, verb: 'Would raise' | 'Will raise'): string[] {
  const largest = findLargest(report, 'raised');
  if (!largest) return [];
  return [
    `${verb} the version of ${formatNodeCount(report.raised)}, because the application or a later restore relies on it: ` +
      `that of "${largest.path}" from ${largest.found} to ${largest.expected}. ` +
      `In total, that writes ${describeCost(report.logBytes.raised)}`,
  ];
}

/** `use` is the phrase that comes before a suggested flag. */
export function versionWarnings(report: VersionReport, use = 'use'): string[] {
  const describe = ({ path, expected, outcome }: VersionResult): string =>
    `The version of ${formatNodeCount(report[outcome])} stays too low for the application; that of "${path}" was ${expected}`;
  const warnings: string[] = [];
  const overLimit = findLargest(report, 'overLimit');
  if (overLimit)
    warnings.push(
      `${describe(overLimit)}. To raise it, ${use} ${String(cmd`--counter-limit ${report.neededLimit}`)}. ` +
        `That also writes ${describeCost(report.logBytes.overLimit)}`,
    );
  const failed = findLargest(report, 'failed');
  if (failed) warnings.push(`${describe(failed)}. ${failed.error}. When that is fixed, restore it again`);
  return warnings;
}

const findLargest = ({ nodes }: VersionReport, outcome: VersionResult['outcome']): VersionResult | undefined =>
  nodes.find((node) => node.outcome === outcome);
