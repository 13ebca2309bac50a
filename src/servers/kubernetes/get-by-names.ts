/** Reads several objects of one kind. Those that do not exist are left out. */
import type { Kubectl } from './kubectl.js';
import type { List } from './objects.js';

/** With names, kubectl does not need the permission to list, and skips the other objects of the namespace. */
export async function getByNames<Item extends object>(
  kubectl: Pick<Kubectl, 'read'>,
  resource: string,
  names: readonly string[],
): Promise<List<Item>> {
  const text = await kubectl.read(['get', resource, ...names, '--ignore-not-found', '--output=json']);
  if (text.trim() === '') return { items: [] };
  const found = JSON.parse(text) as List<Item> | Item;
  return 'items' in found ? found : { items: [found] };
}
