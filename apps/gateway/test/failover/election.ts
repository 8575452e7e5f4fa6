/** The module for `--options` that makes a gateway campaign for a lock of the test's cluster. */
import { connectCluster } from '@ds/cluster';
import type { GatewayOptions } from '@ds/gateway';

const { MEMBER = '', TOKEN: token = '' } = process.env;
const options: Partial<GatewayOptions> = {
  election: await connectCluster({ members: { a: MEMBER }, token }),
  lock: 'gateway',
};

export default options;
