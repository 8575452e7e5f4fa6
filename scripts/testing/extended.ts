/**
 * Whether tests run all their variants. The release tier runs a selection, unless DS_EXTENDED is
 * set, as `.ci/run --all` does.
 */
export const IS_EXTENDED: boolean =
  process.env.DS_TIER !== 'release' || Boolean(process.env.DS_EXTENDED);

/** Whether only the core's lane runs (core-lane.mjs), which keeps `.ci/run` short. */
export const IS_CORE_LANE: boolean = process.env.DS_LANE === 'core';
