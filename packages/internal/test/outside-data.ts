/**
 * Whether a test fails without its data set, instead of being skipped. The data sets are not in the
 * repository, so a CI machine that lacks them sets `DS_DATA=none`. List each test file that this
 * skips in scripts/testing/data-tests.mjs, and each data set in docs/evidence.md#known-answers.
 */
export const isDataRequired: boolean = process.env.CI === 'true' && process.env.DS_DATA !== 'none';
