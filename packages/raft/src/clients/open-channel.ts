/** Opens the channel of the client protocol, which clients and servers share. */
import { Requests, TransportError } from '@ds/transport';

type Options = ConstructorParameters<typeof Requests<unknown, unknown>>[0];

/** @throws {TransportError} `TRANSPORT_CHANNEL_IN_USE`, with the remedy for a member's own client */
export function openClientChannel(who: string, options: Options): Requests<unknown, unknown> {
  try {
    return new Requests<unknown, unknown>(options);
  } catch (cause) {
    if ((cause as Partial<TransportError>).code !== 'TRANSPORT_CHANNEL_IN_USE') throw cause;
    const message =
      `${who}: the channel '${options.name}' is already open on this transport. A member that is ` +
      'also a client needs no serveClients: pass its node as the member option of RaftClient. ' +
      'For a second Raft group, pass another name';
    throw new TransportError('TRANSPORT_CHANNEL_IN_USE', message, { cause });
  }
}
