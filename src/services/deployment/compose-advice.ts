/** Points to `zkd compose up` for the containers that a rollout or `containers rm` leaves to compose. Pure. */
import { composeServiceOf, zkdComposeUp, type ContainerSummary } from '../../engine/index.js';
import { advice, uniqueSuggestions, type Suggestion } from '../../runtime/text/suggestion.js';

export function adviseOnCompose(containers: readonly ContainerSummary[], intent: 'update' | 'remove'): Suggestion[] {
  const services = containers.flatMap(({ labels }) => composeServiceOf(labels) ?? []);
  const suggestions = services.map((found) => {
    const subject = `service "${found.service}" of compose project "${found.project}"`;
    const up = zkdComposeUp(found);
    return intent === 'update'
      ? advice`To update ${subject}, change its file or its image, and run: ${up}`
      : advice`To remove ${subject}, delete it from its file, and run: ${up.mapCommands(withOrphanRemoval)}`;
  });
  return uniqueSuggestions(suggestions);
}

const withOrphanRemoval = (command: readonly string[]): string[] => [...command, '--remove-orphans'];
