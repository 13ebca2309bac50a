/** Finds the servers of the selected ensemble, and the keys and the tunnel to access them. */
import type { AddressOwner } from '../../cluster/index.js';
import { withRenewedKeys, type Access, type Route } from '../../connection/index.js';
import { ZkdError } from '../../errors.js';
import { cmd } from '../../runtime/text/suggestion.js';
import { formatServer, sharesServer, type ConnectTarget, type TlsOptions } from '../../zookeeper/index.js';
import type { OtherSideFlagValues } from '../flags/session.js';
import { hasTls, readTls } from '../flags/tls.js';
import { missingConnectError, parseVia } from '../flags/via.js';
import { Tunnels } from '../target/tunnels.js';
import { SelectingCommand, type Flags, type TargetSelection } from './selecting-command.js';
import { ignoreError } from '../../runtime/ignore-error.js';

export abstract class AccessingCommand<Result extends object> extends SelectingCommand<Result> {
  readonly #tunnels = new Tunnels();

  /**
   * Returns the servers and keys of the ensemble that `selection` selects. `needsTls` is true if an attempt without TLS
   * has failed. In a command between two ensembles, `--super-user` applies only to the first ensemble.
   */
  protected async resolveAccess(flags: Flags, selection: TargetSelection, needsTls: boolean): Promise<Access> {
    const route = parseVia(flags, selection.names[0] === 'connect' ? 'via' : 'to-via');
    if (route) return this.#tunnelAccess(flags, selection, route);
    const name = await this.selectTarget(flags, selection);
    if (flags['super-user'] && selection.names[0] === 'connect') return this.#superUserAccess(flags, name);
    if (name !== undefined) return this.#ensembleAccess(flags, selection, name);
    const { servers, chroot } = selection.connect as ConnectTarget;
    const explicit: Access = { servers, ...(chroot !== null && { chroot }) };
    const tls = await this.#readTls(flags, selection);
    if (tls) return { ...explicit, tls };
    // `cluster env` sets both ZKD_CONNECT and ZKD_CLUSTER. The keys of the named ensemble are used only if the
    // connection string points to that ensemble.
    const { cluster } = selection;
    if (cluster !== undefined && (needsTls || this.context.env['ZKD_TLS_CLUSTER'] === cluster)) {
      const ensembleAccess = await this.#ensembleAccess(flags, selection, cluster).catch(
        ignoreError('The connection string may work without the keys of the ensemble'),
      );
      if (ensembleAccess && sharesServer(ensembleAccess.servers, servers)) return { ...ensembleAccess, ...explicit };
    }
    return explicit;
  }

  async #tunnelAccess(flags: Flags, selection: TargetSelection, route: Route): Promise<Access> {
    const [connectFlag] = selection.names;
    if (flags['super-user'] && connectFlag === 'connect')
      throw new ZkdError('usage', '--super-user cannot be used with a tunnel: it needs an ensemble on this engine');
    if (!selection.connect || (await this.selectTarget(flags, selection)) !== undefined)
      throw missingConnectError(route, connectFlag);
    const { servers, chroot } = selection.connect;
    const tls = await this.#readTls(flags, selection);
    const tunnel = await this.#tunnels.open(route, servers, this.context, this.interruption());
    return { servers, tunnel, ...(chroot !== null && { chroot }), ...(tls && { tls }) };
  }

  /** Servers behind the second side's tunnel belong to no ensemble of this engine, even if one has their addresses. */
  protected override async ownersOf(
    flags: Flags & OtherSideFlagValues,
    servers: ConnectTarget['servers'],
  ): Promise<AddressOwner[]> {
    const isBehindTunnel = servers === flags['to-connect']?.servers && parseVia(flags, 'to-via') !== undefined;
    return isBehindTunnel ? [] : super.ownersOf(flags, servers);
  }

  protected override async findOwnCluster(flags: Flags): Promise<string | undefined> {
    const route = parseVia(flags);
    if (!route) return super.findOwnCluster(flags);
    if (!flags.connect) throw missingConnectError(route, 'connect');
    return undefined;
  }

  protected override async preferClusterForNetwork<Values extends Flags & { readonly network?: string | undefined }>(
    flags: Values,
  ): Promise<Values> {
    if (parseVia(flags)) {
      const reason = 'its container connects to ZooKeeper by itself';
      throw new ZkdError('usage', `"zkd ${this.invocation.command}" cannot use a tunnel, because ${reason}`);
    }
    return super.preferClusterForNetwork(flags);
  }

  override async finally(): Promise<void> {
    await this.#tunnels.close();
    await super.finally();
  }

  /**
   * Returns the ensemble that the flags name, or else the only ensemble with running members at the `--connect`
   * addresses.
   */
  protected async findClusterForSuperUser(flags: Flags): Promise<string | undefined> {
    const name = await this.selectedCluster(flags);
    if (name !== undefined) return name;
    const [owner, ...others] = await this.ownersOf(flags, (flags.connect as ConnectTarget).servers);
    return others.length === 0 ? owner?.name : undefined;
  }

  /**
   * Returns the servers and credentials for connecting as the super user. A connection string only selects the ensemble
   * and the chroot; the addresses always come from the engine.
   */
  async #superUserAccess(flags: Flags, selected: string | undefined): Promise<Access> {
    const name = selected ?? (await this.findClusterForSuperUser(flags));
    if (name === undefined) {
      const servers = (flags.connect as ConnectTarget).servers.map(formatServer).join();
      const message = `--super-user requires an ensemble managed by zkd, but ${servers} matches none of those running on this engine, or more than one`;
      throw new ZkdError('usage', message, { suggestions: ['--cluster NAME', cmd`zkd cluster ls`] });
    }
    const chroot = selected === undefined ? (flags.connect as ConnectTarget).chroot : null;
    const { readSuperUserAccess } = await import('../../cluster/index.js');
    const access = await readSuperUserAccess(await this.engine(flags), name);
    return { ...access, ...(chroot !== null && { chroot }) };
  }

  async #ensembleAccess(flags: Flags, selection: TargetSelection, name: string): Promise<Access> {
    const { readAccess } = await import('../../cluster/index.js');
    const engine = await this.engine(flags);
    let explicitTls: TlsOptions | undefined;
    const access = await readAccess(engine, name, async () => {
      explicitTls = await this.#readTls(flags, selection);
      return explicitTls;
    });
    const hasOwnKeys = access.tls !== undefined && explicitTls === undefined;
    return hasOwnKeys ? withRenewedKeys(access, () => readAccess(engine, name)) : access;
  }

  /**
   * Reads the TLS files for the selected ensemble. A second ensemble that is selected with `--to-connect` uses the
   * files of the first ensemble, unless it has TLS flags of its own.
   */
  async #readTls(
    flags: Flags & OtherSideFlagValues,
    { names, connect }: TargetSelection,
  ): Promise<TlsOptions | undefined> {
    const hasOwnTls = names[0] === 'to-connect' && (flags['to-plain'] === true || hasTls(flags, 'to-tls') || !connect);
    return readTls(flags, this.context.env, hasOwnTls ? 'to-tls' : 'tls');
  }
}
