/**
 * Runs every probe in the working directory, and sends the outcomes to its parent. It is bundled
 * against a release and against this checkout, so it uses only what both export.
 */
import { probeCluster } from './cluster.ts';
import { probeGateway } from './gateway.ts';
import { LIBRARIES } from './libraries.ts';
import { type Outcomes, Probes } from './observe.ts';

process.umask(0o022);
const outcomes: Outcomes = {};
const subjects = { ...LIBRARIES, cluster: probeCluster, gateway: probeGateway };
// One at a time, because a busy event loop would make the gateway hedge its requests.
for (const [subject, run] of Object.entries(subjects)) await run(new Probes(subject, outcomes));
process.send!(outcomes, undefined, undefined, () => process.exit(0));
