/** The simulations in one module, which a planted bug loads again with its patch. */
export { runChoreography } from './choreography.ts';
export { runCrashes } from './crashes.ts';
export { runCrowds } from './crowds.ts';
export { runFailover, runTogether } from './failover.ts';
export { runFunctions } from './functions.ts';
export { runJobs } from './jobs.ts';
export { runLimits } from './limits.ts';
export { runNeighbours } from './neighbours.ts';
export { runOrders } from './orders.ts';
export { runRepeatedSignals } from './repeated-signals.ts';
export { runRequests } from './requests.ts';
export { runRounds } from './rounds.ts';
export { runTenants } from './tenants.ts';
export { runThrottles } from './throttles.ts';
