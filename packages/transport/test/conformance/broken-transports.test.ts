/**
 * Mutation test of the conformance suite: for each rule, it must catch a transport that breaks it.
 */
import { runSuite } from '@ds/clock/conformance';
import { describe, expect, it } from 'vitest';
import { transportConformance } from '../../src/conformance.ts';
import type { Channel, NodeId, Transport } from '../../src/transport.ts';
import { memoryNetworkUnderTest } from './memory-network.ts';

type Breaks = (transport: Transport) => Transport;

const broken: Record<string, Breaks> = {
  'rule 1: sends values that are not plain data': channels((channel) => ({
    send: (to, message) => {
      try {
        return channel.send(to, message);
      } catch {
        return 'queued';
      }
    },
  })),
  'rule 1: turns bytes into arrays': decoding((plain) =>
    plain instanceof Uint8Array ? [...plain] : plain,
  ),
  'rule 1: converts bigints to another type': decoding((plain) =>
    typeof plain === 'bigint' ? Number(plain) : plain,
  ),
  'rule 1: accepts messages of any size': channels((channel) => ({
    send: (to, message) => {
      const large = message instanceof Uint8Array && message.length > 1_000_000;
      return channel.send(to, large ? message.subarray(0, 1_000) : message);
    },
  })),
  'rule 2: accepts messages for unknown peers': channels((channel) => ({
    send: (to, message) => (to === 'unknown-peer' ? 'queued' : channel.send(to, message)),
  })),
  'rule 2: never returns saturated': channels((channel) => ({
    send: (to, message) => {
      const result = channel.send(to, message);
      return result === 'saturated' ? 'queued' : result;
    },
  })),
  'rule 2: never fires onDrain': channels(() => ({ onDrain: () => () => {} })),
  'rule 2: does not fire onDrain after a reconnect': (transport) => {
    const silent = channels((channel) => ({
      onDrain: (listener) => {
        let cut = false;
        transport.onPeer(({ kind }) => {
          cut ||= kind === 'down';
        });
        return channel.onDrain((peer) => !cut && listener(peer));
      },
    }));
    return silent(transport);
  },
  'rule 3: shares objects with the receiver': shareObjects(),
  'rule 4: delivers to itself synchronously': deliverSynchronously(),
  'rule 5: delivers twice': channels((channel) => ({
    onMessage: (handle) =>
      channel.onMessage((from, message) => {
        handle(from, message);
        if (message === 1_000) handle(from, message);
      }),
  })),
  'rule 5: delivers out of order': channels((channel) => ({
    onMessage: (handle) => {
      let held: (() => void) | undefined;
      return channel.onMessage((from, message) => {
        if (message === 500) held = () => handle(from, message);
        else handle(from, message);
        if (message === 501) held?.();
      });
    },
  })),
  'rule 5: loses a message': channels((channel) => ({
    onMessage: (handle) =>
      channel.onMessage((from, message) => message !== 1_234 && handle(from, message)),
  })),
  'rule 6: delivers without decoding': (transport) =>
    override(transport, { channel: (name) => transport.channel(name, (plain) => plain as never) }),
  'rule 6: does not count rejected messages': (transport) =>
    override(transport, {
      status: () => ({ ...transport.status(), dropped: { rejected: 0, noChannel: 0 } }),
    }),
  'rule 7: lets a channel be opened twice': (transport) => {
    const open = new Map<string, Channel<never>>();
    return override(transport, {
      channel: (name, decode) => {
        const channel = open.get(name) ?? (transport.channel(name, decode) as Channel<never>);
        open.set(name, channel);
        return channel as never;
      },
    });
  },
  'rule 7: cannot unsubscribe': channels((channel) => ({
    onMessage: (handle) => {
      channel.onMessage(handle);
      return () => {};
    },
  })),
  'rule 8: never increases the incarnation': (transport) =>
    override(transport, {
      onPeer: (listener) => transport.onPeer((event) => listener({ ...event, incarnation: 1 })),
    }),
  'rule 8: does not report a lost peer': (transport) =>
    override(transport, {
      onPeer: (listener) => transport.onPeer((event) => event.kind === 'up' && listener(event)),
    }),
  'rule 8: counts itself among its peers': (transport) =>
    override(transport, { peers: () => [...transport.peers(), transport.self] }),
  'rule 9: keeps working after close': (transport) =>
    override(transport, { close: async () => {} }),
  'rule 9: does not report that it is closed': channels(() => ({ isClosed: () => false })),
  'rule 9: cannot be closed twice': (transport) => {
    let closed = false;
    return override(transport, {
      close: async () => {
        if (closed) throw new Error('closed already');
        closed = true;
        await transport.close();
      },
    });
  },
  'rule 11: opens a channel that silently drops every message': (transport) =>
    override(transport, {
      channel: (name, decode) => transport.channel(name, decode ?? (asIs as never)),
    }),
  'rule 11: accepts a handler that is not callable': channels((channel) => ({
    onMessage: (handle) => (handle ? channel.onMessage(handle) : () => {}),
  })),
  'rule 10: a handler that throws is the last one called': channels((channel) => ({
    onMessage: (handle) => {
      let dead = false;
      return channel.onMessage((from, message) => {
        if (dead) return;
        dead = deadChannels.has(channel);
        deadChannels.add(channel);
        handle(from, message);
        deadChannels.delete(channel);
      });
    },
  })),
  'rule 13: broadcasts': routing((to, peers) => (peers.includes(to) ? peers : [to])),
  'rule 13: sends to its first peer': routing((to, peers) => [peers.includes(to) ? peers[0]! : to]),
  'rule 13: sends to its last peer': routing((to, peers) => [
    peers.includes(to) ? peers.at(-1)! : to,
  ]),
  'rule 13: echoes to the sender': routing((to, _, self) => [...new Set([to, self])]),
  'rule 13: broadcasts for an unknown peer': routing((to, peers) =>
    to === 'unknown-peer' ? [to, ...peers] : [to],
  ),
  'rule 13: names its first peer as the sender': naming((from, peers) =>
    peers.includes(from) ? peers[0]! : from,
  ),
  'rule 13: names a peer as the sender of its own message': naming((from, peers) =>
    peers.includes(from) ? from : peers[0]!,
  ),
};

const asIs = (plain: unknown): unknown => plain;
const deadChannels = new WeakSet<object>();

describe('the conformance suite catches a transport that', () => {
  for (const [name, breaks] of Object.entries(broken)) {
    it(name, async () => {
      const rule = name.slice(0, name.indexOf(':') + 1);
      const messages = await failures(breaks, rule);
      expect(messages).not.toEqual([]);
      for (const message of messages) {
        expect(message).toMatch(new RegExp(`^${rule} `));
        expect(message).not.toMatch(/true.*false|false.*true/);
      }
    });
  }

  it('broadcasts, and says which message went astray', async () => {
    expect(await failures(broken['rule 13: broadcasts']!, 'rule 13')).toEqual([
      "rule 13: among three nodes, a message reaches only its destination: 'a' received the message 'b to c'",
    ]);
  });

  it('and passes one that follows all rules', async () => {
    expect(await failures((transport) => transport)).toEqual([]);
  });
});

/** Returns the messages of the failing tests among those whose title starts with `rule`. */
async function failures(breaks: Breaks, rule = ''): Promise<string[]> {
  const results = await runSuite(
    (runner) => transportConformance({ ...runner, create: () => memoryNetworkUnderTest(breaks) }),
    (title) => title.startsWith(rule),
  );
  return results
    .filter(({ error }) => error !== undefined)
    .map(({ error }) => (error as Error).message);
}

/** Replaces some of a transport's parts; private state stays with the original. */
function override(transport: Transport, replaced: Partial<Transport>): Transport {
  return {
    self: transport.self,
    maxMessageBytes: transport.maxMessageBytes,
    channel: (name, decode) => transport.channel(name, decode),
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    status: () => transport.status(),
    close: () => transport.close(),
    ...replaced,
  };
}

function channels(replace: (channel: Channel<unknown>) => Partial<Channel<unknown>>): Breaks {
  return (transport) =>
    override(transport, {
      channel: (name, decode) => {
        const channel = transport.channel(name, decode) as Channel<unknown>;
        return { ...channel, ...replace(channel) } as never;
      },
    });
}

function routing(destinations: (to: NodeId, peers: NodeId[], self: NodeId) => NodeId[]): Breaks {
  return (transport) =>
    channels((channel) => ({
      send(to, message) {
        const all = destinations(to, [...transport.peers()], transport.self);
        return all.map((each) => channel.send(each, message))[0]!;
      },
    }))(transport);
}

function naming(sender: (from: NodeId, peers: NodeId[]) => NodeId): Breaks {
  return (transport) =>
    channels((channel) => ({
      onMessage: (handle) =>
        channel.onMessage((from, message) => handle(sender(from, [...transport.peers()]), message)),
    }))(transport);
}

function decoding(change: (plain: unknown) => unknown): Breaks {
  return (transport) =>
    override(transport, {
      channel: (name, decode) => transport.channel(name, (plain) => decode(change(plain))),
    });
}

function shareObjects(): Breaks {
  const sent: unknown[] = [];
  const share = channels((channel) => ({
    send: (to, message) => {
      sent.push(message);
      return channel.send(to, message);
    },
    onMessage: (handle) =>
      channel.onMessage((from, message) => handle(from, sent.shift() ?? message)),
  }));
  return share;
}

function deliverSynchronously(): Breaks {
  return (transport) =>
    override(transport, {
      channel: (name, decode) => {
        const channel = transport.channel(name, decode);
        const handlers: ((from: NodeId, message: never) => void)[] = [];
        return {
          ...channel,
          send: (to, message) => {
            if (to !== transport.self) return channel.send(to, message);
            for (const handle of handlers) handle(to, decode(message) as never);
            return 'queued';
          },
          onMessage: (handle) => {
            handlers.push(handle as never);
            return channel.onMessage(handle);
          },
        };
      },
    });
}
