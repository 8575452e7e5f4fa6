/** A node in a tab or worker, which answers each message, or ends in the way that it names. */
import { openTabTransport } from '../../src/tabs.ts';

const self = location.search.slice(1);
if (self !== 'away') {
  const transport = await openTabTransport({ self, network: 'default', joinTimeoutMs: 120_000 });
  const orders = transport.channel('orders', String);
  orders.onMessage((from, order) => {
    if (order === 'link') location.search = 'away';
    else if (order === 'close') close();
    else if (order === 'leave') void transport.close();
    else orders.send(from, order);
  });
}
