import { describe, onTestFinished } from 'vitest';
// @boundaries-ignore the guarantees of a route are written down once, with the sagas
import { testRoute } from '../../../saga/test/routes.ts';
import { openSagas } from '../../src/services.ts';
import { SimulatedCluster } from '../stores/simulated-cluster.ts';

describe("a saga's request in the transaction of a store", () => {
  testRoute(async () => {
    const cluster = new SimulatedCluster({ members: ['a'] });
    onTestFinished(() => cluster[Symbol.asyncDispose]());
    await cluster.member('a');
    let clients = 0;
    let shop: { transaction<T>(body: (tx: object) => Promise<T>): Promise<T> };
    return {
      async join(sagas) {
        const client = await cluster.connect(`client-${++clients}`);
        if (sagas.length === 0)
          shop = await cluster.run(client.store('shop', { topology: 'raft' }));
        return cluster.run(openSagas(client, sagas));
      },
      send: (call) => cluster.run(shop.transaction((transaction) => call({ transaction }))),
      until: (promise) => cluster.run(promise),
      skip: (ms) => cluster.world.runFor(ms),
    };
  });
});
