/** `etcdctl snapshot save` from the first member, and `snapshot restore` for all three concurrently. */
import { report, whenReady } from '../kv/load.ts';
import { ask, etcdVersion, startEtcd } from '../kv-store/etcd-servers.ts';
import { measureSizes, type Row, run } from './workload.ts';

const encoded = ([key, value]: Row): object => ({ key: btoa(key), value: btoa(value) });

function save(port: number, file: string): Promise<unknown> {
  return run('etcdctl', [`--endpoints=127.0.0.1:${port}`, 'snapshot', 'save', file]);
}

async function termOf(port: number): Promise<number> {
  const answer = await ask(port, '/v3/kv/range', { key: btoa('none') });
  return Number((answer as { header: { raft_term: string } }).header.raft_term);
}

const results = await measureSizes({
  name: 'etcd',

  async create(file, batches) {
    const { servers, clients } = await startEtcd();
    try {
      await whenReady(servers, () => termOf(clients[0]!));
      for (const rows of batches) {
        const success = rows.map((row) => ({ request_put: encoded(row) }));
        await whenReady(servers, () => ask(clients[0]!, '/v3/kv/txn', { success }));
      }
      await save(clients[0]!, file);
    } finally {
      await servers.stop();
    }
  },

  async restore(file) {
    const { servers, clients } = await startEtcd((flags) =>
      run('etcdctl', ['snapshot', 'restore', file, ...flags]),
    );
    return {
      servers,
      put: (row) => whenReady(servers, () => ask(clients[0]!, '/v3/kv/put', encoded(row))),
      term: () =>
        whenReady(servers, async () => Math.max(...(await Promise.all(clients.map(termOf))))),
      backUp: (target) => save(clients[0]!, target),
      close: () => servers.stop(),
    };
  },
});
const configuration = '3 processes, puts through the JSON gateway, fsync on';
report({ name: 'etcd', version: etcdVersion() ?? 'unknown', configuration }, results);
