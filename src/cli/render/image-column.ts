/** The column for the image of a container. */
import type { Column } from './list.js';

const IMAGE_ID = /^(?:sha256:)?([0-9a-f]{12})[0-9a-f]{52}$/;

/** In a terminal, the column shortens an id to twelve digits, as `docker ps` does. */
export const imageColumn = <Row>(imageOf: (row: Row) => string): Column<Row> => ({
  title: 'IMAGE',
  cell: imageOf,
  terminalCell: (row) => imageOf(row).replace(IMAGE_ID, '$1'),
});
