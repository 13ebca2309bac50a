/** Words the doctor's conclusion, for the terminal and the web UI. */
import type { Conclusion } from '../../../operations/doctor/index.js';

export const STATE_LABELS: Readonly<Record<Conclusion['state'], string>> = {
  down: 'Down',
  degraded: 'Degraded',
  serving: 'Serving',
  recovered: 'Recovered',
  healthy: 'Healthy',
  unknown: 'Unknown',
};

export const describeCauses = ({ causes, evidence }: Conclusion<string>): string[] => [
  ...causes.map((cause) => `Cause: ${cause}.`),
  ...evidence.map((text) => `Cause: unknown. Best evidence: ${text}.`),
];
