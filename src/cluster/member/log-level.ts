/**
 * Generates the logging configuration for `--log-level`: for Logback, and for the Log4j 1 of ZooKeeper before 3.8. Java
 * options select these files, so the image's own files stay unchanged and apply again with the level `default`. Pure.
 */
import { NEEDED_INFO_MESSAGES } from '../../servers/server-log/index.js';
import { LOG4J_FILE, LOGBACK_FILE } from '../model/names.js';
import type { Settings } from '../model/settings.js';
import { LINE_LAYOUT } from './logging.js';

type LogLevel = Settings['logLevel'];

export function logLevelOptions(level: LogLevel): string[] {
  if (level === 'default') return [];
  return [`-Dlogback.configurationFile=${LOGBACK_FILE}`, `-Dlog4j.configuration=file:${LOG4J_FILE}`];
}

export function logLevelFiles(level: LogLevel): { readonly path: string; readonly content: string }[] {
  if (level === 'default') return [];
  return [
    { path: LOGBACK_FILE, content: formatLogback(level) },
    { path: LOG4J_FILE, content: formatLog4j(level) },
  ];
}

/** Returns the level of ZooKeeper's loggers. Libraries stay at INFO, because Jetty and Netty would flood the log. */
const loggerLevelOf = (level: LogLevel): string => (level === 'debug' ? 'DEBUG' : 'INFO');

/**
 * Returns a layout that prints nothing for an INFO line that zkd does not need. Logback's filters can match a message
 * only with a library that ZooKeeper does not ship.
 */
function formatQuietLayout(): string {
  const unneededLine = `(?s)^[^ ]+ [^ ]+ [^ ]+ - INFO (?!.*] - .*(?:${NEEDED_INFO_MESSAGES.join('|')})).*`;
  return `%replace(${LINE_LAYOUT}%ex){'${unneededLine}', ''}%nopex`;
}

const formatLogback = (level: LogLevel): string => `<configuration>
  <appender name="CONSOLE" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>${level === 'warn' ? formatQuietLayout() : LINE_LAYOUT}</pattern>
    </encoder>
  </appender>
  <logger name="org.apache.zookeeper" level="${loggerLevelOf(level)}" />
  <root level="INFO">
    <appender-ref ref="CONSOLE" />
  </root>
</configuration>
`;

const LOG4J_CONSOLE = 'log4j.appender.CONSOLE';

function formatLog4j(level: LogLevel): string {
  const lines = [
    'log4j.rootLogger=INFO, CONSOLE',
    `log4j.logger.org.apache.zookeeper=${loggerLevelOf(level)}`,
    `${LOG4J_CONSOLE}=org.apache.log4j.ConsoleAppender`,
    `${LOG4J_CONSOLE}.layout=org.apache.log4j.PatternLayout`,
    `${LOG4J_CONSOLE}.layout.ConversionPattern=${LINE_LAYOUT}`,
    ...(level === 'warn' ? formatQuietFilters() : []),
  ];
  return `${lines.join('\n')}\n`;
}

/** Returns filters that accept the needed messages, and deny other INFO lines. Log4j applies them sorted by name. */
function formatQuietFilters(): string[] {
  const accepting = NEEDED_INFO_MESSAGES.flatMap((message, index) => [
    `${LOG4J_CONSOLE}.filter.accept${index}=org.apache.log4j.varia.StringMatchFilter`,
    `${LOG4J_CONSOLE}.filter.accept${index}.StringToMatch=${message}`,
  ]);
  return [
    ...accepting,
    `${LOG4J_CONSOLE}.filter.deny=org.apache.log4j.varia.LevelRangeFilter`,
    `${LOG4J_CONSOLE}.filter.deny.LevelMin=WARN`,
  ];
}
