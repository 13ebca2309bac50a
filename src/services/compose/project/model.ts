/** The parts of the output of `docker compose config` that zkd reads. */
import type { Labels } from '../../../engine/index.js';
import type { Dependency } from './project.js';

export interface Model {
  readonly name: string;
  readonly services?: Readonly<Record<string, ServiceModel>>;
  readonly networks?: Readonly<Record<string, ResourceModel>>;
  readonly volumes?: Readonly<Record<string, ResourceModel>>;
}

export interface ResourceModel {
  readonly name: string;
  readonly driver?: string;
  readonly external?: boolean;
}

export interface ServiceModel {
  readonly image?: string;
  readonly build?: unknown;
  readonly pull_policy?: string;
  readonly restart?: string;
  readonly scale?: number;
  readonly deploy?: { readonly replicas?: number };
  readonly depends_on?: Readonly<Record<string, DependencyModel>>;
  readonly labels?: Labels;
  readonly environment?: Readonly<Record<string, string | null>>;
  readonly container_name?: string;
  readonly hostname?: string;
  readonly healthcheck?: { readonly test?: readonly string[]; readonly disable?: boolean };
  readonly ports?: readonly PortModel[];
  readonly volumes?: readonly MountModel[];
  readonly volumes_from?: readonly string[];
  readonly networks?: Readonly<Record<string, AttachmentModel | null>>;
  readonly network_mode?: string;
  readonly ipc?: string;
  readonly pid?: string;
  readonly stop_grace_period?: string;
  readonly post_start?: readonly HookModel[];
  readonly pre_stop?: readonly HookModel[];
}

interface PortModel {
  readonly target: number;
  readonly published?: string | number;
  readonly host_ip?: string;
  readonly protocol?: string;
}

export interface HookModel {
  readonly command?: readonly string[];
  readonly user?: string;
  readonly privileged?: boolean;
  readonly working_dir?: string;
  readonly environment?: Readonly<Record<string, string | null>>;
}

interface DependencyModel {
  readonly condition: Dependency['condition'];
  readonly required?: boolean;
  readonly restart?: boolean;
}

export interface MountModel {
  readonly type: string;
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
}

interface AttachmentModel {
  readonly aliases?: readonly string[];
  readonly ipv4_address?: string;
  readonly ipv6_address?: string;
}
