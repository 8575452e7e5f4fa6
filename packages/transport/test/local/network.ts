/** Presents a real medium to the conformance suite. Runs in Node and in browsers. */
import type { NetworkUnderTest } from '../../src/conformance.ts';
import { openLocalTransport } from '../../src/local/local-transport.ts';
import type { Address, Endpoint, Medium } from '../../src/local/medium.ts';
import type { NodeId, Transport } from '../../src/transport.ts';

interface Tap {
  readonly endpoint: Endpoint;
  readonly addresses: Map<NodeId, Address>;
}

export const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 4));

/** These media have no partitions, so `cut` reports each node to the other as dead. */
export function networkOn(createMedium: () => Medium | Promise<Medium>): NetworkUnderTest {
  const network = crypto.randomUUID();
  const handlerErrors: unknown[] = [];
  const taps = new Map<NodeId, Tap>();
  const transports: Transport[] = [];
  let packetsInFlight = 0;

  const tapped =
    (medium: Medium): Medium =>
    async (endpoint) => {
      const addresses = new Map<NodeId, Address>();
      taps.set(endpoint.self, { endpoint, addresses });
      const attachment = await medium({
        ...endpoint,
        joined(address, id) {
          addresses.set(id, address);
          endpoint.joined(address, id);
        },
        received(from, packet) {
          packetsInFlight -= 1;
          endpoint.received(from, packet);
        },
      });
      return {
        post(to, packet) {
          packetsInFlight += 1;
          attachment.post(to, packet);
        },
        leave: () => attachment.leave(),
      };
    };
  const bothWays = (
    a: NodeId,
    b: NodeId,
    act: (own: Endpoint, to: Address, id: NodeId) => void,
  ) => {
    for (const [self, peer] of [
      [a, b],
      [b, a],
    ] as const) {
      const { endpoint, addresses } = taps.get(self)!;
      act(endpoint, addresses.get(peer)!, peer);
    }
  };

  return {
    handlerErrors,
    async join(self) {
      const onHandlerError = (error: unknown): void => void handlerErrors.push(error);
      const options = { self, network, onHandlerError, joinTimeoutMs: 120_000 };
      transports.push(await openLocalTransport(options, tapped(await createMedium())));
      return transports.at(-1)!;
    },
    settle: pause,
    cut: (a, b) => bothWays(a, b, (own, address) => own.left(address)),
    async heal(a, b) {
      // A real successor has a new address, and so never gets its predecessor's packets.
      while (packetsInFlight > 0) await pause();
      bothWays(a, b, (own, address, id) => own.joined(address, id));
    },
    close: async () => void (await Promise.all(transports.map((each) => each.close()))),
  };
}
