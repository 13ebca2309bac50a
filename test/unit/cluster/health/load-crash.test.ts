import { describe, expect, it } from 'vitest';
import { findLogProblem } from '../../../../src/cluster/health/problems/log-problems.js';

const START = 'Using config: /conf/zoo.cfg';
const READING = 'INFO - Reading snapshot /data/version-2/snapshot.0';
const LOADED = 'INFO - Snapshot loaded in 5 ms, highest zxid is 0x0, digest is 1';
const EXITING = 'ERROR - Unexpected exception, exiting abnormally';
const FRAME = '\tat org.apache.zookeeper.server.ZKDatabase.loadDataBase(ZKDatabase.java:287)';

describe('the data of a member', () => {
  it.each([
    ['an exception that zkd does not know', [READING, EXITING, 'java.lang.NullPointerException', FRAME]],
    ['a log without INFO lines', [EXITING, 'java.lang.RuntimeException: Failed to fetch acls for 7', FRAME]],
    ['an exception that sounds like a bad setting', [EXITING, 'java.lang.IllegalArgumentException: path', FRAME]],
    ['an error that nothing catches', ['Exception in thread "main" java.lang.StackOverflowError', FRAME]],
    ['a crash of Java', [READING, '# A fatal error has been detected by the Java Runtime Environment:']],
    ['a crash that the next start has not reached yet', [EXITING, FRAME, START, READING]],
  ])('counts as unusable after %s', (_, lines) => {
    expect(findLogProblem(lines)?.remedy.action).toBe('rebuild');
  });

  it.each([
    ['a kill while it was loaded', [START, READING, START, READING]],
    ['a full heap', [READING, 'Exception in thread "main" java.lang.OutOfMemoryError', FRAME]],
    ['a full disk', [READING, EXITING, 'java.io.IOException: Disk quota exceeded', FRAME]],
    ['missing permissions', [READING, EXITING, 'FileNotFoundException: /version-2/log.1 (Permission denied)', FRAME]],
    ['a read-only disk', ['Unable to load database on disk', '/version-2/epoch.tmp (Read-only file system)', FRAME]],
    ['too many open files', ['Unable to load database on disk', 'log.1 (Too many open files)', FRAME]],
    ['a missing library', [READING, 'Exception in thread "main" java.lang.NoClassDefFoundError: snappy', FRAME]],
    ['a crash after it was loaded', [READING, LOADED, EXITING, 'java.net.BindException']],
    ['a kill, and then a bad setting', [READING, START, 'Invalid config, exiting abnormally']],
    ['a crash, and then a start that has loaded it', [EXITING, FRAME, START, READING, LOADED]],
  ])('does not count as unusable after %s', (_, lines) => {
    expect(findLogProblem(lines)?.remedy.action).not.toBe('rebuild');
  });
});
