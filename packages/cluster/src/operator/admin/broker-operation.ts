/**
 * The operation with which `ds-broker` reaches a cluster's queues and topics. The command calls
 * methods of `@ds/broker`, and the member runs those that are listed here, so that the command needs
 * no code of the cluster.
 */
import type { Broker } from '@ds/broker';
import {
  argument,
  checkOptions,
  type Fields,
  oneOf,
  orAborted,
  required,
  text,
  toBase64,
  validator,
} from '@ds/internal';
import { accessControls } from '../../member/access/access-control.ts';
import type { Call } from './admin-protocol.ts';
import { inspectorOf } from './journal-inspector.ts';

export interface BrokerRequest {
  /** With neither, the method is the broker's own. */
  readonly queue?: string | undefined;
  readonly topic?: string | undefined;
  readonly method: string;
  readonly args: readonly unknown[];
}

/** The methods that write. */
const CHANGES: readonly string[] = [
  ...['deleteQueue', 'resetGroup'],
  ...['retry', 'cancel', 'promote', 'pause', 'resume'],
];

const METHODS = {
  broker: oneOf('queues', 'topics', 'streamJobs', 'deleteQueue'),
  topic: oneOf('offsets', 'groups', 'read', 'resetGroup'),
  queue: oneOf(
    ...['counts', 'list', 'deadLetters', 'schedules'],
    ...['retry', 'cancel', 'promote', 'pause', 'resume'],
  ),
};
const REQUEST: Fields<BrokerRequest> = {
  queue: text,
  topic: text,
  method: required(text),
  args: required(validator('an array', Array.isArray)),
};

/** A topic's `read` emits its pages. */
export async function callBroker(given: BrokerRequest, call: Call): Promise<unknown> {
  const { cluster, signal, emit } = call;
  const { queue, topic, method, args } = checkOptions('the request', given, REQUEST);
  const kind = queue !== undefined ? 'queue' : topic !== undefined ? 'topic' : 'broker';
  argument('the request: method', method, METHODS[kind]);
  if (CHANGES.includes(method)) {
    const action = `request broker ${JSON.stringify({ queue, topic, method, subject: args[0] })}`;
    accessControls.get(cluster)!.parts.audit.changed(action, call.actor);
  }
  const broker = await orAborted(inspectorOf(cluster).broker(), signal);
  const target = await orAborted(targetOf(broker, given), signal);
  const invoke = (...values: readonly unknown[]) =>
    Reflect.apply(Reflect.get(target, method), target, values);
  if (method !== 'read') {
    const result = await orAborted(invoke(...args) as Promise<unknown>, signal);
    if (method === 'deadLetters') return (result as object[]).map(withoutBytes);
    if (method !== 'list') return result;
    const page = result as { jobs: object[] };
    return { ...page, jobs: page.jobs.map(withoutBytes) };
  }
  const pages = invoke(args[0], { ...Object(args[1]), signal }) as AsyncIterable<object[]>;
  for await (const page of pages) await emit(page.map(withoutBytes));
  return null;
}

/** Opening a queue or topic would create it, so a mistyped name is rejected first. */
async function targetOf(broker: Broker<never>, { queue, topic }: BrokerRequest): Promise<object> {
  if (queue !== undefined) {
    const isOpen = broker.status().queues.includes(queue);
    if (isOpen || (await broker.queues()).includes(queue)) return broker.queue(queue);
    throw new RangeError(`there is no queue '${queue}'`);
  }
  if (topic === undefined) return broker;
  if ((await broker.topics()).some(({ name }) => name === topic)) return broker.topic(topic);
  throw new RangeError(`there is no topic '${topic}'`);
}

/** A field that holds bytes becomes `<field>Base64`, as `ds-broker` prints it. */
function withoutBytes(fields: object): object {
  const entries = Object.entries(fields).map(([field, value]) =>
    value instanceof Uint8Array ? [`${field}Base64`, toBase64(value)] : [field, value],
  );
  return Object.fromEntries(entries);
}
