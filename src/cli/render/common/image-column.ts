/** The column for the image of a container. */
import type { Column } from './list.js';

const DIGEST = /(^|@)(?:sha256:)?([0-9a-f]{12})[0-9a-f]{52}$/;

/** Shortens the id or the digest of an image to twelve digits, as `docker ps` does with an id. */
export const shortenImage = (image: string): string => image.replace(DIGEST, '$1$2');

export const imageColumn = <Row>(imageOf: (row: Row) => string): Column<Row> => ({
  title: 'IMAGE',
  cell: imageOf,
  terminalCell: (row) => shortenImage(imageOf(row)),
});
