/** The parts of a `content()` field that hold event ids, which reassign-replica.ts must translate. */

/** The mark on moved text. Its value is the id of a slot. */
export const MOVE_MARK = ' move';
/** The register of a block's record that has the id of its parent's, or '' for the top level. */
export const PARENT_KEY = 'r parent';
