/**
 * Decides which members are confined to their network, on an engine that lets other hosts reach the ports on 127.0.0.1
 * (ADR 41). Pure.
 */
import type { NetworkSummary } from '../../engine/index.js';
import { valueOfSetting } from '../model/file-settings.js';
import type { Settings } from '../model/settings.js';
import { JAAS_PROPERTY } from './access-requirements.js';

/** No router forwards a packet with this time to live, so only the host and the member's network get responses. */
export const CONFINING_SYSCTLS: Readonly<Record<string, string>> = { 'net.ipv4.ip_default_ttl': '1' };

/** Matches the networks of kind, minikube and k3d, whose containers route the packets of their pods. */
const KUBERNETES_NETWORK = /^(kind$|minikube$|k3d-)/;
/** Matches the options for Kerberos, revocation checks, Java agents and other logging configurations. */
const OUTGOING_OPTION = /krb5|kerberos|ocsp|crl|-javaagent|-agent(lib|path)|(logback|log4j2?)\.configuration/i;
/** Matches the setting of a plug-in whose class is not part of ZooKeeper. */
const CUSTOM_PLUGIN = /(Provider\.className|authProvider\.\w+|audit\.impl\.class)=(?!org\.apache\.zookeeper\.)/;

/** Returns whether the members need no router. `network` is the user's network, if they join one. */
export function canConfine(settings: Settings, network: NetworkSummary | undefined): boolean {
  if (settings.bind !== '127.0.0.1') return false;
  if (network && (network.driver !== 'bridge' || KUBERNETES_NETWORK.test(network.name))) return false;
  return !mayConnectToOtherHosts(settings);
}

/** ZooKeeper itself connects only to the other members, but its extensions may need a KDC or another service. */
function mayConnectToOtherHosts(settings: Settings): boolean {
  const { set, javaOptions, volume } = settings;
  const options = [javaOptions ?? '', ...Object.entries(set).map(([key, value]) => `${key}=${value}`)];
  if (options.some((option) => OUTGOING_OPTION.test(option) || CUSTOM_PLUGIN.test(option))) return true;
  // A JAAS file on its own can only have passwords, because Kerberos also needs a keytab.
  const jaasFile = valueOfSetting(settings, JAAS_PROPERTY);
  const isJaasFileInImage = jaasFile !== undefined && volume.length === 0;
  return isJaasFileInImage || volume.some(({ target }) => target !== jaasFile);
}
