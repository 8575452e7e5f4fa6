/** The reasons for which a frame is rejected. */
export type FrameFault = 'bad-frame' | 'too-deep' | 'too-large';

/** Thrown by the parsers for invalid input from a peer. The transport catches it and disconnects. */
export class ProtocolError<Reason extends string = FrameFault> extends Error {
  override readonly name = 'Refusal';
  readonly reason: Reason;

  constructor(reason: Reason, message: string) {
    super(message);
    this.reason = reason;
  }
}
