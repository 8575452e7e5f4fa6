// Runs before every test file. Fixes fast-check's seed, so a commit always gets the same cases.
import fc from 'fast-check';

const { DS_SEED, DS_FIRST_SEED } = process.env;
fc.configureGlobal({ seed: Number(DS_SEED || DS_FIRST_SEED) });
