import { findPortableNode } from '../../../bin/lib/release/portable-node.js';

/** Returns a Node that a test can mount into a container. The test belongs to the group `portable-node`. */
export function portableNode(): string {
  const program = findPortableNode();
  if (program === undefined) throw new Error('this test needs an official build of Node in PATH');
  return program;
}
