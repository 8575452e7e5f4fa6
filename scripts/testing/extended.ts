/**
 * Whether tests run all their variants. The release tier runs a selection, so that `.ci/run` ends
 * within an hour, unless DS_EXTENDED is set.
 */
export const IS_EXTENDED: boolean =
  process.env.DS_TIER !== 'release' || Boolean(process.env.DS_EXTENDED);
