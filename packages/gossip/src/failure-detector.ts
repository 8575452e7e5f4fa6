/**
 * SWIM's failure detector (section 3.1) with Lifeguard's local health multiplier.
 *
 * 1. Each period, ping one member.
 * 2. Without an ack in `probeTimeoutMs`, ask other members to ping it and relay the ack.
 * 3. Without any ack by the end of the period, report the member.
 *
 * A relay that gets no ack sends a nack. A prober that misses the nacks too is probably slow or
 * disconnected itself, so it lengthens its period and timeout, and accuses fewer healthy members.
 */
import type { NodeId } from '@ds/transport';
import type { MemberRecord } from './member-record.ts';
import type { MemberTable } from './member-table.ts';
import type { Body } from './messages.ts';
import type { GossipSettings } from './settings.ts';

const MAX_HEALTH_MULTIPLIER = 8;
const MAX_RELAYS = 256;
/** The fraction of the probe timeout after which a relay sends its nack. */
const NACK_AFTER = 0.8;

interface Probe {
  readonly target: MemberRecord;
  readonly sequence: number;
  readonly startedAt: number;
  indirectAt: number;
  /** The relays that have not sent a nack; undefined if none was asked. */
  silentRelays: Set<NodeId> | undefined;
}

interface Relay {
  readonly requester: NodeId;
  readonly sequence: number;
  readonly expiresAt: number;
  nackAt: number;
}

export class Prober {
  readonly #settings: GossipSettings;
  readonly #table: MemberTable;
  readonly #send: (to: NodeId, body: Body) => void;
  readonly #relays = new Map<number, Relay>();
  #probe: Probe | undefined;
  #periodEndsAt: number;
  #sequence = 0;
  #healthMultiplier = 1;

  constructor(
    now: number,
    settings: GossipSettings,
    table: MemberTable,
    send: (to: NodeId, body: Body) => void,
  ) {
    this.#settings = settings;
    this.#table = table;
    this.#send = send;
    this.#periodEndsAt = now + settings.probeIntervalMs;
  }

  get healthMultiplier(): number {
    return this.#healthMultiplier;
  }

  deadline(): number {
    let at = Math.min(this.#periodEndsAt, this.#probe?.indirectAt ?? Infinity);
    for (const relay of this.#relays.values()) at = Math.min(at, relay.nackAt, relay.expiresAt);
    return at;
  }

  /** Returns the record, as of the start of the probe, of a member that failed to answer. */
  tick(now: number): MemberRecord | undefined {
    for (const [sequence, relay] of this.#relays) {
      if (now >= relay.nackAt) {
        relay.nackAt = Infinity;
        this.#send(relay.requester, { type: 'nack', sequence: relay.sequence });
      }
      if (now >= relay.expiresAt) this.#relays.delete(sequence);
    }
    const probe = this.#probe;
    if (probe !== undefined && now >= probe.indirectAt) this.#probeIndirectly(now, probe);
    if (now < this.#periodEndsAt) return undefined;
    if (probe !== undefined) this.adjustHealth(probe.silentRelays?.size ?? 1);
    this.#startPeriod(now);
    return probe?.target;
  }

  /** Sends a ping whose failure has no consequence, and returns its sequence number. */
  ping(to: NodeId): number {
    this.#sequence += 1;
    this.#send(to, { type: 'ping', sequence: this.#sequence });
    return this.#sequence;
  }

  relay(now: number, requester: NodeId, sequence: number, target: NodeId): void {
    if (this.#relays.size >= MAX_RELAYS) return;
    const { lifeguard, probeIntervalMs, probeTimeoutMs } = this.#settings;
    const waitMs = Math.min(probeTimeoutMs, probeIntervalMs - probeTimeoutMs);
    const nackAt = lifeguard ? now + NACK_AFTER * waitMs : Infinity;
    const expiresAt = now + probeIntervalMs;
    this.#relays.set(this.ping(target), { requester, sequence, nackAt, expiresAt });
  }

  acked(sequence: number): void {
    const relay = this.#relays.get(sequence);
    if (relay !== undefined) {
      this.#relays.delete(sequence);
      this.#send(relay.requester, { type: 'ack', sequence: relay.sequence });
    } else if (this.#probe?.sequence === sequence) {
      this.adjustHealth(-1);
      const periodMs = this.#settings.probeIntervalMs * this.#healthMultiplier;
      this.#periodEndsAt = this.#probe.startedAt + periodMs;
      this.#probe = undefined;
    }
  }

  nacked(from: NodeId, sequence: number): void {
    if (this.#probe?.sequence === sequence) this.#probe.silentRelays?.delete(from);
  }

  /** A positive `delta` is evidence that this node is slow. */
  adjustHealth(delta: number): void {
    if (!this.#settings.lifeguard) return;
    const multiplier = Math.max(1, this.#healthMultiplier + delta);
    this.#healthMultiplier = Math.min(MAX_HEALTH_MULTIPLIER, multiplier);
  }

  #startPeriod(now: number): void {
    const { probeIntervalMs, probeTimeoutMs } = this.#settings;
    this.#periodEndsAt = now + probeIntervalMs * this.#healthMultiplier;
    this.#probe = undefined;
    const id = this.#table.nextProbeTarget();
    if (id === undefined) return;
    this.#probe = {
      target: this.#table.records.get(id)!,
      sequence: this.ping(id),
      startedAt: now,
      indirectAt: now + probeTimeoutMs * this.#healthMultiplier,
      silentRelays: undefined,
    };
  }

  #probeIndirectly(now: number, probe: Probe): void {
    const { indirectProbes, probeIntervalMs, probeTimeoutMs } = this.#settings;
    const { sequence, target } = probe;
    const relays = this.#table.sample(indirectProbes, target.id);
    for (const relay of relays)
      this.#send(relay, { type: 'ping-req', sequence, target: target.id });
    probe.indirectAt = Infinity;
    if (relays.length > 0) probe.silentRelays = new Set(relays);
    // If this timer fired late, the relays must still get their share of the period.
    this.#periodEndsAt = Math.max(this.#periodEndsAt, now + probeIntervalMs - probeTimeoutMs);
  }
}
