// The real server, with two waits that a test controls through files in DS_TEST_GATES. While `scan`
// exists, the verification's scans get no answer. While `join` exists, no node is added.
import { existsSync } from 'node:fs';
import { Server } from 'node:http';
import { join } from 'node:path';

function gateOf({ method, url }) {
  if (url.includes('consistency=stale')) return 'scan';
  return method === 'PUT' && url.startsWith('/members/') ? 'join' : undefined;
}

const { emit } = Server.prototype;
Server.prototype.emit = function (event, ...args) {
  const gate = event === 'request' ? gateOf(args[0]) : undefined;
  if (gate === undefined || !existsSync(join(process.env.DS_TEST_GATES, gate))) {
    return emit.call(this, event, ...args);
  }
  setTimeout(() => args[0].socket.destroyed || this.emit(event, ...args), 50);
  return true;
};

await import(process.env.DS_TEST_SERVER);
