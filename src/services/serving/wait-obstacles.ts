/** Reports what blocks a wait for records, while that wait continues. */
import type { ContainerDetails } from '../../engine/index.js';
import type { Suggestion } from '../../runtime/text/suggestion.js';
import type { ZooKeeperSession } from '../../zookeeper/index.js';
import {
  explainMissing,
  readAgentView,
  describeAgentWait,
  startAgentCommand,
  effectiveHealth,
} from '../registry/index.js';
import { causeOf, type AwaitedService, type Listing } from './not-ready-error.js';

/** The time between two searches. It is also what an agent gets to remove an old record, or to write a new one. */
const SEARCH_INTERVAL_MS = 2000;

export class WaitObstacles {
  /** Whether the filter of the running agent excludes a container, so that waiting cannot help. */
  hasExcluded = false;
  #searchedAtMs: number | undefined;

  /** `warn` is called again for an obstacle that lasts. */
  constructor(
    private readonly session: ZooKeeperSession,
    private readonly awaited: AwaitedService,
    private readonly warn: (text: Suggestion) => void,
  ) {}

  /** Call this in each poll. It reports a missing agent at once, and other causes only after the first interval. */
  async report(unready: readonly ContainerDetails[], { view, registrations }: Listing): Promise<void> {
    const isFirst = this.#searchedAtMs === undefined;
    if (performance.now() - (this.#searchedAtMs ?? -Infinity) < SEARCH_INTERVAL_MS) return;
    this.#searchedAtMs = performance.now();
    const { root, service } = this.awaited;
    const agentView = await readAgentView(this.session, view, { root });
    const missingAgent = { root, chroot: this.session.chroot, containers: view.containers, unregistered: unready };
    for (const container of unready) {
      const record = registrations.find((registration) => registration.container?.id === container.id);
      if (!record && agentView.agent.state === 'absent')
        this.warn(describeAgentWait(startAgentCommand(agentView.agent, missingAgent)));
      const missing = explainMissing(container, registrations, agentView).find((entry) => entry.service === service);
      this.hasExcluded ||= missing?.kind === 'filtered' && agentView.agent.state === 'running';
      const isStarting = container.state !== 'running' || effectiveHealth(container) === 'starting';
      if (this.hasExcluded || isFirst || isStarting || missing?.kind === 'unwritten') continue;
      this.warn(`${container.name} is not ready yet: ${causeOf(container, record, missing, view)}`);
    }
  }
}
