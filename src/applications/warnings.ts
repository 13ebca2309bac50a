/** Words the warnings and the rejection about applications. Pure. */
import { ZkdError } from '../errors.js';
import { manualPage } from '../runtime/manual.js';
import { aboutApplications, type Advice } from '../runtime/text/suggestion.js';
import { formatList } from '../runtime/text/plural.js';
import type { Application } from './application.js';
import type { Danger } from './dangers.js';
import { APPLICATIONS, type LiveProcess } from './recognize.js';

const MAX_LISTED_SUBJECTS = 5;

export function listSubjects(subjects: readonly string[]): string {
  const rest = subjects.length - MAX_LISTED_SUBJECTS;
  // Users recognize the subjects that have a name, so those come first.
  const hasName = (subject: string): number => Number(subject.includes('"'));
  const listed = subjects.toSorted((a, b) => hasName(b) - hasName(a)).slice(0, MAX_LISTED_SUBJECTS);
  return formatList(rest > 0 ? [...listed, `${rest} more`] : listed);
}

const describeSteps = ({ setback, page }: Application): string =>
  `${setback.before}, and follow "Restore ZooKeeper" in ${manualPage(page)} ${setback.after}`;

/** Describes a change that only removes znodes. */
export function describeRemoval({ application: { name, removal }, removed, setBack }: Danger): Advice {
  const effect = `This removes ${name}'s metadata of ${listSubjects([...removed, ...setBack])}`;
  return aboutApplications(`${effect}. ${removal.loss}. ${removal.advice}`);
}

/** Describes a change that replaces znodes with those of another time. */
export function describeSetback({ application, removed, setBack, requested }: Danger): Advice {
  const { name, setback } = application;
  const sentences: string[] = [];
  if (requested.length > 0)
    sentences.push(`This brings back a request that makes ${name} delete ${listSubjects(requested)} from its disks`);
  if (removed.length > 0) sentences.push(`This removes ${name}'s metadata of ${listSubjects(removed)}`);
  if (setBack.length > 0) {
    const subject = sentences.length > 0 ? 'It' : 'This';
    sentences.push(`${subject} may set back ${name}'s metadata of ${listSubjects(setBack)}`);
  }
  if (removed.length + setBack.length > 0) sentences.push(setback.loss);
  return aboutApplications([...sentences, describeSteps(application)].join('. '));
}

/** Describes a restore or a recovery for which zkd cannot compare the new data with what the application last saw. */
export const describeUnknownSetback = (application: Application): Advice =>
  aboutApplications(
    `The data may be older than what ${application.name} has last written. ` +
      `${application.setback.loss}. ${describeSteps(application)}`,
  );

/** Returns the rejection of a change whose danger is described by `text`. */
export function runningApplicationError(text: string, { application, path, isUnverified }: LiveProcess): ZkdError {
  const { name, liveAlternative } = application;
  const evidence = isUnverified
    ? `${name} may be running: you may not read "${path}"`
    : `${name} is running, as "${path}" shows`;
  return new ZkdError('refused', `${evidence}. ${text}`, {
    details: { application: name, liveProcess: path, override: '--force' },
    suggestions: [
      ...(liveAlternative === undefined ? [] : [liveAlternative]),
      isUnverified
        ? 'Use credentials that may read it, or the super user'
        : `If you have stopped ${name}, wait until its sessions have expired`,
      `--force, if ${name} may delete that data`,
    ],
  });
}

/** Returns one short step for each application, to precede a suggested restore or recovery. */
export const listStepsBeforeRecovery = (applications: readonly Application[]): Advice[] =>
  applications.map((application) =>
    aboutApplications(`${application.name} uses this ensemble, and could lose data. ${describeSteps(application)}`),
  );

export const ANY_APPLICATION = formatList(
  APPLICATIONS.map(({ name }) => name),
  'or',
);
export const ANY_PAGE = formatList(
  APPLICATIONS.map(({ page }) => manualPage(page)),
  'or',
);

/** The step for data that is gone, so that nothing shows which applications have used it. */
export const STOP_ANY_APPLICATION: Advice = aboutApplications(
  `If ${ANY_APPLICATION} uses this ensemble, stop it first, or it may delete its own data. See ${ANY_PAGE}`,
);
