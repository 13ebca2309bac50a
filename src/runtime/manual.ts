/** Locates the manual, which is installed with zkd. */
import { fileURLToPath } from 'node:url';

/** Returns the absolute path of a page, such as `kafka.md`. */
export const manualPage = (page: string): string => fileURLToPath(new URL(`../../docs/${page}`, import.meta.url));
