/** Names of earlier releases. */
import { findPlantedBug } from './runner/mutation-test.ts';

/** @deprecated Use {@link findPlantedBug}. */
export const hunt: typeof findPlantedBug = findPlantedBug;
