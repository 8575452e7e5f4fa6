/**
 * The member's end of the connection to the client on its application's thread. It passes the
 * client's messages into the tunnel, which ends at this member or at another. The application's end
 * is `openBridge`.
 */
import type { MessagePort } from 'node:worker_threads';
import { copyPlain } from '@ds/transport';
import { measurePlain } from '@ds/transport/internal';
import type { Tunnel } from '../../member/clients/client-tunnel.ts';
import { Pipe } from './pipe.ts';
import type { Frame } from './transport-bridge.ts';

type Message = Extract<Frame, { 0: 'message' }>;

/** It ends when the application closes its own end. */
export function serveClientLink(port: MessagePort, tunnel: Tunnel, id: string): void {
  /** By member: what the client had sent before it learned that the connection is saturated. */
  const backlogs = new Map<string, Message[]>();
  const isTaken = ([, member, channel, message]: Message): boolean =>
    tunnel.send(member, channel, message, measurePlain(message)) !== 'saturated';
  const pipe = new Pipe<Frame>(port, {
    onFrame: (frame) => {
      if (frame[0] !== 'message') return;
      const backlog = backlogs.get(frame[1]);
      if (backlog) backlog.push(frame);
      else if (!isTaken(frame)) {
        backlogs.set(frame[1], [frame]);
        pipe.send(['saturated', frame[1]]);
      }
    },
    onDrain: () => tunnel.drainLocal(),
    onClose: () => tunnel.detach(),
  });
  tunnel.attach({
    id,
    deliver: (member, channel, message, bytes) => {
      if (pipe.isFull) return false;
      pipe.send(['message', member, channel, copyPlain(message)], bytes);
      return true;
    },
    onMember: (event, member) => {
      const backlog = backlogs.get(member);
      if (event === 'drained') {
        if (backlog === undefined) return;
        while (backlog.length > 0 && isTaken(backlog[0]!)) backlog.shift();
        if (backlog.length > 0) return;
      }
      backlogs.delete(member);
      pipe.send([event, member]);
    },
  });
}
