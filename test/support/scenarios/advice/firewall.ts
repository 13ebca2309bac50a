/** The firewall in the network namespace of a test's container. It needs root and iptables. */
import { execa } from 'execa';
import { inspect, type Service } from './project.js';

/** Puts a rule for a TCP port before all others. Connections from the container itself are not affected. */
export async function addFirewallRule(service: Service, port: string, action: 'ACCEPT' | 'REJECT'): Promise<void> {
  const pid = await inspect(service, '{{.State.Pid}}');
  const rule = ['INPUT', '--in-interface', 'eth0', '--protocol', 'tcp', '--dport', port, '--jump', action];
  await execa('nsenter', ['--target', pid, '--net', 'iptables', '--insert', ...rule]);
}
