import { openTabTransport } from '../../src/tabs.ts';
import { echo } from '../local/remote-peer.ts';

echo(await openTabTransport({ self: 'echo', network: 'default', joinTimeoutMs: 120_000 }));
