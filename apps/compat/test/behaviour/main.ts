/**
 * Runs the probes in the working directory, and sends the outcomes to its parent. It is bundled
 * against a release and against this checkout, so it uses only what both export.
 */
import { probeCluster } from './cluster.ts';
import { probeGateway } from './gateway.ts';
import { LIBRARIES } from './libraries.ts';
import { reportOutcomes } from './observe.ts';

await reportOutcomes({ ...LIBRARIES, cluster: probeCluster, gateway: probeGateway });
