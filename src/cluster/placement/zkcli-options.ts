/**
 * A shell command that tunes Java for a short run of zkCli.sh, which exits before the optimizing compiler pays off.
 * This saves about a quarter of its CPU time. The image's own options come later and take precedence.
 */
export const TUNE_ZKCLI_SCRIPT = 'export CLIENT_JVMFLAGS="-XX:TieredStopAtLevel=1 $CLIENT_JVMFLAGS"';
