/** Before Docker 25, two calls of compose that both miss a network can create it twice. */
import type { Engine } from '../../../engine/index.js';
import type { Compose, ProjectService } from '../project/index.js';

export class NetworkTurns {
  #last: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly compose: Compose,
    private readonly engine: Engine,
  ) {}

  /** Returns a client whose changes take turns with the other such clients while the service misses a network. */
  composeFor({ networks }: ProjectService): Compose {
    const run: Compose['run'] = async (...args) => {
      const found = await Promise.all(networks.map((name) => this.engine.listNetworks({ name, labels: {} })));
      if (found.every((matches) => matches.length > 0)) return this.compose.run(...args);
      const turn = Promise.allSettled([this.#last]).then(() => this.compose.run(...args));
      this.#last = turn;
      return turn;
    };
    return { ...this.compose, run };
  }
}
