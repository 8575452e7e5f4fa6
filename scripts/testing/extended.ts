/**
 * Whether tests run all their variants. The release tier runs a selection, to keep `.ci/run`
 * short, unless DS_EXTENDED is set.
 */
export const IS_EXTENDED: boolean =
  process.env.DS_TIER !== 'release' || Boolean(process.env.DS_EXTENDED);
