/** Queries a server's AdminServer through the server's shell, so that its port need not be reachable. */
import { runNextToServer } from './find-server.js';
import READ_SETTINGS_SCRIPT from './read-settings.sh';
import { runInShell, withScriptShell } from './run-script.js';
import type { ServerAccess } from './server-access.js';
import type { Shell } from './shell.js';
import { ifAvailable } from './unavailable.js';

const HTTP_GET_SCRIPT = String.raw`exec 3<>"/dev/tcp/127.0.0.1/$0" && printf 'GET /commands/%s HTTP/1.0\r\n\r\n' "$1" >&3 && cat <&3`;

export class AdminShell {
  /** The port, once it has been searched. It resolves to undefined if the AdminServer is off, or is not found. */
  #port: Promise<string | undefined> | undefined;

  constructor(private readonly server: ServerAccess) {}

  /** Returns the body of the response, or undefined if there is none. */
  async read(command: string): Promise<string | undefined> {
    if (!this.#port) return this.#readFirst(command);
    const port = await this.#port;
    if (port === undefined) return undefined;
    return ifAvailable(await withScriptShell(this.server, (shell) => this.#get(shell, port, command)));
  }

  /** Finds the port and sends the request in one shell, because a shell takes longer to start than either step. */
  async #readFirst(command: string): Promise<string | undefined> {
    const reading = withScriptShell(this.server, async (shell) => {
      const port = await this.#findPort(shell);
      return port === undefined ? undefined : { port, body: await this.#get(shell, port, command) };
    }).then(ifAvailable);
    this.#port = reading.then((result) => result?.port);
    const [result] = await Promise.all([reading, this.#port]);
    return result?.body;
  }

  async #findPort(shell: Shell): Promise<string | undefined> {
    const settings = ifAvailable(await runNextToServer(shell, this.server, READ_SETTINGS_SCRIPT));
    if (!settings?.has('dataDir') || settings.get('admin.enableServer') === 'false') return undefined;
    return settings.get('admin.serverPort') ?? '8080';
  }

  async #get(shell: Shell, port: string, command: string): Promise<string | undefined> {
    const response = ifAvailable(await runInShell(shell, HTTP_GET_SCRIPT, [port, command], this.server.options));
    return response?.split('\r\n\r\n')[1];
  }
}
