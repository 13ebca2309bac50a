/** Returns the last items of a sequence, and never keeps more than twice as many. */
export async function takeLast<T>(items: AsyncIterable<T>, count: number): Promise<T[]> {
  const last: T[] = [];
  for await (const item of items) {
    last.push(item);
    if (last.length > 2 * count) last.splice(0, last.length - count);
  }
  return last.slice(Math.max(last.length - count, 0));
}
