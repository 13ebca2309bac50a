/** Reads the settings of a container from its inspection. Pure. */
import type { DockerClient } from './client.js';
import type { ContainerSpec, HealthCheck, VolumeMount } from '../containers.js';
import { toContainerDetails } from './containers.js';
import { readLimits } from './limits.js';
import type { PortMap } from './ports.js';

type Inspection = Awaited<ReturnType<ReturnType<DockerClient['getContainer']>['inspect']>>;

export function toContainerSpec(inspected: Inspection): ContainerSpec {
  const { name, image, command, env, labels, user, restartPolicy } = toContainerDetails(inspected);
  const {
    HostConfig: host,
    Config: { Healthcheck: check },
  } = inspected;
  const restartRetries = host.RestartPolicy?.MaximumRetryCount;
  return {
    name,
    image,
    command,
    env,
    labels,
    user,
    ports: Object.entries((host.PortBindings as PortMap) ?? {}).flatMap(([port, bindings]) =>
      (bindings ?? []).map(({ HostIp, HostPort }) => ({
        containerPort: parseInt(port, 10),
        hostAddress: HostIp ?? '',
        hostPort: Number(HostPort ?? 0),
      })),
    ),
    mounts: inspected.Mounts.map(toVolumeMount),
    restart: restartPolicy as NonNullable<ContainerSpec['restart']>,
    ...(restartRetries ? { restartRetries } : {}),
    ...readLimits(host),
    ...(check?.Test && {
      healthCheck: {
        test: check.Test as readonly string[] as HealthCheck['test'],
        intervalMs: (check.Interval ?? 0) / 1e6,
        timeoutMs: (check.Timeout ?? 0) / 1e6,
        startPeriodMs: (check.StartPeriod ?? 0) / 1e6,
        retries: check.Retries ?? 0,
      },
    }),
  };
}

function toVolumeMount({ Name, Source, Destination, RW }: Inspection['Mounts'][number]): VolumeMount {
  const mount = { target: Destination, readOnly: !RW };
  if (!Name) return { ...mount, hostPath: Source };
  const isAnonymous = /^[0-9a-f]{64}$/.test(Name);
  return isAnonymous ? mount : { ...mount, volume: Name };
}
