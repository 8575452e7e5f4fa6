/** Names of earlier releases. */
import { planMigration } from './migration-plan.ts';
import { newerView, nextView } from './view-changes.ts';

/** @deprecated Use {@link nextView}. */
export const next: typeof nextView = nextView;
/** @deprecated Use {@link newerView}. */
export const newer: typeof newerView = newerView;
/** @deprecated Use {@link planMigration}. */
export const plan: typeof planMigration = planMigration;
