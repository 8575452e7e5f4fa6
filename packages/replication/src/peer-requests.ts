/** Requests between the nodes of a store. */
import type { Clock } from '@ds/clock';
import { Requests, type Transport } from '@ds/transport';

export function openRequests<Request, Response>(
  { transport, clock, random }: { transport: Transport; clock: Clock; random: () => number },
  name: string,
  decodeRequest: (plain: unknown) => Request,
  decodeResponse: (plain: unknown) => Response,
): Requests<Request, Response> {
  return new Requests({ transport, clock, random, name, decodeRequest, decodeResponse });
}
