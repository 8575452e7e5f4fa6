/**
 * The parts of a `content()` field that the document itself must know: reassign-replica.ts translates
 * those that hold event ids, and an undo keeps some (undo-scope.ts).
 */

/** The mark on moved text. Its value is the id of a slot. */
export const MOVE_MARK = ' move';
/** The register of a block's record that has the id of its parent's, or '' for the top level. */
export const PARENT_KEY = 'r parent';
/** The mark that names the container of text whose own block is gone. Its value is like a parent's. */
export const CONTAINER_MARK = ' container';
/** The register with the first place of a table, row or cell (table-keys.ts). */
export const PLACE_KEY = 'r// place';
