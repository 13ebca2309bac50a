/** The command line that runs a class of Kafka. Solr's cross-DC manager ships the jars of a whole broker. */
import { randomUUID } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { execa } from 'execa';
import { CACHE } from '../machines/machine.js';
import { javaClasses } from './java-classes.js';

const SOLR = join(CACHE, 'solr');
const JAVA = join(SOLR, 'bin/java');
const SOURCE = fileURLToPath(new URL('kafka/KafkaPrograms.java', import.meta.url));
export const LOG_SETTINGS = fileURLToPath(new URL('kafka/log4j2.properties', import.meta.url));
/** The folders of Solr's distribution, each with the names of the jars that Kafka needs from it. */
const JARS = {
  'cross-dc-manager/lib': /^(?!solr-|kafka-streams|rocksdb)/,
  'modules/cross-dc/lib': /^(?!solr-)/,
  'server/lib/ext': /^(slf4j-api|log4j-(1\.2-api|api|core|slf4j2))/,
  'server/solr-webapp/webapp/WEB-INF/lib':
    /^(zookeeper|jackson-(core|databind|annotations)|netty|metrics-core|caffeine|commons-(cli|io)|snappy)/,
};
const CHEAP_JVM = ['-Xmx256m', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-XX:-UsePerfData', '-Xlog:disable'];

/** The classes that a broker loads, in a form that makes later starts cheaper. */
const CLASS_ARCHIVE = join(SOLR, 'kafka.jsa');

function listJars(): string[] {
  return Object.entries(JARS).flatMap(([path, pattern]) => {
    const folder = join(SOLR, 'libexec/apache-solr', path);
    const names = readdirSync(folder).filter((name) => name.endsWith('.jar') && pattern.test(name));
    return names.sort().map((name) => join(folder, name));
  });
}

/** Returns Java and its options. Append more options, a class and its arguments. */
export async function kafkaJava(logLevel: 'INFO' | 'OFF'): Promise<[string, ...string[]]> {
  const jars = listJars().join(':');
  const classes = await javaClasses(SOURCE, jars);
  const archive = existsSync(CLASS_ARCHIVE) ? [`-XX:SharedArchiveFile=${CLASS_ARCHIVE}`] : [];
  const logging = [`-Dlog4j2.configurationFile=${LOG_SETTINGS}`, '-Dlog4j2.disableJmx=true', `-Dlevel=${logLevel}`];
  return [JAVA, ...CHEAP_JVM, ...archive, ...logging, '-cp', `${jars}:${classes}`];
}

/** Writes the class archive if it is missing. The list is the output of `-XX:DumpLoadedClassList`. */
export async function archiveClasses(classList: string): Promise<void> {
  if (existsSync(CLASS_ARCHIVE)) return;
  const fresh = `${CLASS_ARCHIVE}.${randomUUID()}`;
  const dump = ['-Xshare:dump', `-XX:SharedClassListFile=${classList}`, `-XX:SharedArchiveFile=${fresh}`];
  await execa(JAVA, [...CHEAP_JVM, ...dump, '-cp', listJars().join(':')]);
  await rename(fresh, CLASS_ARCHIVE);
}
