import { MIB } from './bytes.js';

/** The memory that the JVM needs in addition to its heap. */
export const NON_HEAP_MEMORY_BYTES = 256 * MIB;
