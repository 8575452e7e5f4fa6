/** Admission and rejection at the client listener, without effect on other clients. */
import { afterEach, describe, expect, it } from 'vitest';
import { writeHello, writeToken } from '../../src/authentication/client-handshake.ts';
import { offerNumbers } from '../../src/connection/frame-numbers.ts';
import type { ClientListener, ClientListenerOptions, RefusalReason } from '../../src/index.ts';
import { attacker } from '../support/attacker.ts';
import { openClient, openListener, tokenOf } from '../support/clients.ts';
import { open as openNode, until } from '../support/cluster.ts';
import { ScriptedClient } from '../support/unauthenticated.ts';

const INSTANCE = offerNumbers(new Uint8Array(16));

const opened: { close(): Promise<void> }[] = [];

async function open(options: Partial<ClientListenerOptions> = {}): Promise<ClientListener> {
  const listener = await openListener('listener', options);
  opened.push(listener);
  return listener;
}

function client(
  listener: ClientListener,
  self: string,
  options: Parameters<typeof openClient>[2] = {},
) {
  const opening = openClient(self, { listener: `ws://127.0.0.1:${listener.port}` }, options);
  opened.push(opening);
  return opening;
}

/** Returns the non-zero rejection counts. */
function refused(listener: ClientListener): Partial<Record<RefusalReason, number>> {
  const counts = Object.entries(listener.status().refused).filter(([, count]) => count > 0);
  return Object.fromEntries(counts);
}

afterEach(async () => {
  for (const one of opened.splice(0)) await one.close();
});

describe('the client listener rejects', () => {
  it('an unknown token, and never reports that client as up', async () => {
    const listener = await open();
    const page = client(listener, 'alice', { token: 'guessed' });
    await until(() => (refused(listener)['wrong-token'] ?? 0) > 2);
    expect([...listener.peers(), ...page.peers()]).toEqual([]);
    expect(page.status().links.listener?.problem).toBe('wrong-token');
    expect(Object.keys(refused(listener))).toEqual(['wrong-token']);
  });

  it('a name that does not match the identity', async () => {
    const listener = await open();
    for (const name of ['bob', 'alic', 'alice2', 'bob/alice']) {
      const mallory = await ScriptedClient.connect(listener.port);
      expect(await mallory.enter({ name, token: tokenOf('alice') })).toBe(false);
      expect(await mallory.closed).toBe(4016);
    }
    const alice = await ScriptedClient.connect(listener.port);
    expect(await alice.enter({ name: 'alice/1', token: tokenOf('alice') })).toBe(true);
    expect(listener.identityOf('alice/1')).toBe('alice');
    expect(listener.identityOf('alice')).toBeUndefined();
    alice.ws.terminate();
  });

  it('the name of the node itself', async () => {
    const listener = await open();
    const mallory = await ScriptedClient.connect(listener.port);
    expect(await mallory.enter({ name: 'listener', token: tokenOf('listener') })).toBe(false);
    expect(refused(listener)).toEqual({ self: 1 });
  });

  it('all clients while authenticate throws or returns an invalid identity, and reports the error', async () => {
    const errors: unknown[] = [];
    for (const authenticate of [
      () => Promise.reject(new Error('a bug')),
      () => {
        throw new Error('a bug');
      },
      () => ({ id: '' }),
      () => ({ id: 'a/b' }),
      () => ({ id: 'x'.repeat(101) }),
      () => ({ id: 'alice', until: 'tomorrow' as never }),
    ]) {
      const listener = await open({ authenticate, onHandlerError: (error) => errors.push(error) });
      const mallory = await ScriptedClient.connect(listener.port);
      expect(await mallory.enter()).toBe(false);
      expect(refused(listener)).toEqual({ 'wrong-token': 1 });
    }
    expect(errors.map((error) => (error as Error).name)).toEqual([
      ...['Error', 'Error', 'RangeError', 'RangeError', 'RangeError', 'TypeError'],
    ]);
  });

  it('a connected client whose token is revoked, and sends the reason', async () => {
    const sessions = new Map(['alice', 'bob'].map((id) => [tokenOf(id), new AbortController()]));
    const listener = await open({
      authenticate: (token) => {
        const session = sessions.get(token);
        return session && { id: token.replace('token of ', ''), until: session.signal };
      },
    });
    const [alice, bob] = [client(listener, 'alice'), client(listener, 'bob')];
    await until(() => [...listener.peers()].length === 2);
    // A session that has already expired is rejected too.
    sessions.get(tokenOf('alice'))!.abort();
    await until(() => (refused(listener)['wrong-token'] ?? 0) > 2);
    expect([...listener.peers()]).toEqual(['bob']);
    expect([...alice.peers(), ...bob.peers()]).toEqual(['listener']);
    expect(alice.status().links.listener?.problem).toBe('wrong-token');
    expect(Object.keys(refused(listener))).toEqual(['wrong-token']);
  });

  it('clients beyond maxClients and maxPerIdentity', async () => {
    const listener = await open({ maxClients: 3, maxPerIdentity: 2 });
    const enter = async (name: string): Promise<boolean> => {
      const page = await ScriptedClient.connect(listener.port);
      opened.push({ close: async () => page.ws.terminate() });
      return page.enter({ name, token: tokenOf(name.split('/')[0]!) });
    };
    expect([await enter('a/1'), await enter('a/2'), await enter('a/3')]).toEqual([
      ...[true, true, false],
    ]);
    expect([await enter('b'), await enter('c')]).toEqual([true, false]);
    expect(refused(listener)).toEqual({ 'too-many-clients': 2 });
    expect([...listener.peers()]).toEqual(['a/1', 'a/2', 'b']);
  });

  it('a second client with the same name, and keeps the first', async () => {
    const listener = await open();
    const first = client(listener, 'alice');
    await until(() => [...first.peers()].length === 1);
    const second = client(listener, 'alice');
    await until(() => (refused(listener)['duplicate-id'] ?? 0) > 2);
    expect([...first.peers(), ...second.peers()]).toEqual(['listener']);
    await first.close();
    await until(() => [...second.peers()].length === 1);
  });

  it('a cluster node, just as a node rejects a client', async () => {
    const listener = await open();
    const node = await openNode('node', { peers: { listener: `ws://127.0.0.1:${listener.port}` } });
    opened.push(node);
    await until(() => node.status().links.listener?.problem === 'bad-hello');
    expect(refused(listener)['bad-hello']).toBeGreaterThan(0);
    const mallory = await ScriptedClient.connect(node.port!);
    expect(await mallory.enter({ name: 'friend' })).toBe(false);
    expect(node.status().refused['bad-hello']).toBe(1);
    expect([...node.peers(), ...listener.peers()]).toEqual([]);
  });

  it('handshake frames that are out of order, of another version, or too long', async () => {
    const listener = await open();
    const hello = writeHello('alice', INSTANCE);
    const frames: [RefusalReason, readonly Uint8Array[]][] = [
      ['wrong-version', [Uint8Array.from(hello).fill(2, 4, 5)]],
      ['bad-hello', [writeToken(tokenOf('alice'))]],
      ['bad-hello', [hello, hello]],
      ['bad-hello', [hello.subarray(0, 22)]],
      ['bad-hello', [writeHello('x'.repeat(129), INSTANCE)]],
      ['wrong-version', [writeHello('unnumbered', new Uint8Array(16))]],
      ['bad-hello', [Uint8Array.from([...hello, 0xff])]],
      ['bad-hello', [new Uint8Array(0)]],
      ['bad-hello', [hello, Uint8Array.from([0x44, 0x53, 0x57, 0x43, 1, 3, 0xff])]],
    ];
    for (const [reason, sent] of frames) {
      const before = refused(listener)[reason] ?? 0;
      const mallory = await attacker(listener.port);
      for (const frame of sent) mallory.send(frame);
      await mallory.closed;
      expect(refused(listener)[reason]).toBe(before + 1);
    }
    expect(Object.keys(refused(listener)).sort()).toEqual(['bad-hello', 'wrong-version']);
  });

  it('oversized input before authentication, and any traffic before WELCOME', async () => {
    let answer: (identity: { id: string }) => void = () => {};
    const asked: AbortSignal[] = [];
    const listener = await open({
      authenticate: (_token, { signal }) => {
        asked.push(signal);
        return new Promise((resolve) => (answer = resolve));
      },
    });
    const eager = await ScriptedClient.connect(listener.port);
    eager.send(writeHello('eager', INSTANCE));
    await eager.receive();
    eager.send(writeToken('any'));
    eager.send(Buffer.from('a17807', 'hex'));
    await eager.closed;
    expect(refused(listener)).toEqual({ 'bad-hello': 1 });
    expect(asked[0]?.aborted).toBe(true);
    // A late result of `authenticate` must not admit the client.
    answer({ id: 'eager' });
    const loud = await ScriptedClient.connect(listener.port);
    loud.send(writeHello('loud', INSTANCE));
    await loud.receive();
    loud.send(new Uint8Array(100_000));
    await loud.closed;
    expect(refused(listener)).toEqual({ 'bad-hello': 1, 'too-large': 1 });
    expect([...listener.peers()]).toEqual([]);
  });
});

describe('a client', () => {
  it('replaces its own half-open connection', async () => {
    const listener = await open();
    const events: string[] = [];
    listener.onPeer(({ kind, peer, incarnation }) => events.push(`${kind} ${peer} ${incarnation}`));
    const instance = new Uint8Array(16).fill(9);
    const [lost, again] = [
      await ScriptedClient.connect(listener.port),
      await ScriptedClient.connect(listener.port),
    ];
    expect(await lost.enter({ instance })).toBe(true);
    expect(await again.enter({ instance })).toBe(true);
    await lost.closed;
    expect(events).toEqual(['up mallory 1', 'down mallory 1', 'up mallory 2']);
    again.ws.terminate();
  });

  it('sends its token only to the node that it dialled', async () => {
    const listener = await open();
    let asked = 0;
    const page = openClient(
      'alice',
      { other: `ws://127.0.0.1:${listener.port}` },
      { token: () => `${(asked += 1)}` },
    );
    opened.push(page);
    await until(() => page.status().refused['wrong-node'] > 1);
    expect(asked).toBe(0);
    expect([...listener.peers(), ...page.peers()]).toEqual([]);
  });

  it('requests a fresh token on every dial, and retries if that throws', async () => {
    const listener = await open();
    const errors: unknown[] = [];
    let asked = 0;
    const page = client(listener, 'alice', {
      onHandlerError: (error) => errors.push(error),
      token: async () => {
        asked += 1;
        if (asked === 1) throw new Error('signed out');
        return asked === 2 ? 'expired' : tokenOf('alice');
      },
    });
    await until(() => [...page.peers()].length === 1);
    expect(asked).toBe(3);
    expect(errors).toMatchObject([{ message: 'signed out' }]);
    expect(refused(listener)).toEqual({ 'wrong-token': 1 });
  });

  it('can reach only the node, not other clients', async () => {
    const listener = await open();
    const [alice, bob] = [client(listener, 'alice'), client(listener, 'bob')];
    await until(() => [...alice.peers(), ...bob.peers()].length === 2);
    const heard: unknown[] = [];
    bob.channel('x', (plain) => plain).onMessage((from) => heard.push(from));
    const toBob = alice.channel('x', (plain) => plain);
    expect(toBob.send('bob', 1)).toBe('unreachable');
    expect(toBob.send('listener', 1)).toBe('queued');
    const fromListener = listener.channel('x', (plain) => plain);
    expect(fromListener.send('bob', 2)).toBe('queued');
    await until(() => heard.length === 1);
    expect(heard).toEqual(['listener']);
    expect([[...alice.peers()], [...bob.peers()]]).toEqual([['listener'], ['listener']]);
  });

  it('rejects unbounded or inconsistent options', async () => {
    for (const options of [
      { maxClients: 0 },
      { maxPerIdentity: Number.POSITIVE_INFINITY },
      { maxQueuedBytes: 10 },
      { heartbeatIntervalMs: 1_000, deadAfterMs: 1_500 },
    ]) {
      await expect(openListener('listener', options)).rejects.toThrow(RangeError);
    }
    for (const nodes of [{ listener: 'http://x' }, { listener: 'x' }, { alice: 'ws://x' }]) {
      expect(() => openClient('alice', nodes)).toThrow(RangeError);
    }
    expect(() => openClient('', {})).toThrow(RangeError);
    expect(() => openClient('alice', {}, { maxMessageBytes: 2 ** 40 })).toThrow(RangeError);
  });
});
