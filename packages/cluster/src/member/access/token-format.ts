/**
 * The text of a named token, and the name under which its clients connect.
 *
 *     token:   dst_ID_SECRET     ID: 7 digits in base 36, public.  SECRET: 32 random bytes in hex.
 *     client:  token-ID/SUFFIX
 *
 * The client listener accepts a name only with the matching token. So the sender of every message
 * says whose rights apply, and no state has to follow connections as they come and go.
 */

/** The prefix of the records of tokens in the state machine. Clients cannot read or write them. */
export const TOKENS = 'sa/';
export const ID_DIGITS = 7;

const TOKEN = /^dst_([0-9a-z]{7})_[0-9a-f]{64}$/;
const IDENTITY = 'token-';

export function tokenText(id: string, secret: string): string {
  return `dst_${id}_${secret}`;
}

/** Undefined for a plain token. */
export function idOfToken(token: string): string | undefined {
  return TOKEN.exec(token)?.[1];
}

/** Hides the secret part of each token in `text`, also of one that was cut off. */
export function withoutSecrets(text: string): string {
  return text.replace(/(dst_[0-9a-z]{7}_)[0-9a-f]+/gi, '$1(secret)');
}

/** @throws {RangeError} if `value` holds a token, which any other error about it would quote */
export function refuseSecret(subject: string, value: unknown): void {
  const shown = /dst_([0-9a-z]{7})_[0-9a-f]{8}/i.exec([value].flat().filter(isText).join(' '));
  if (shown === null) return;
  const remedy = `pass a name instead; \`ds-cluster tokens\` lists that of the id ${shown[1]}`;
  throw new RangeError(`${subject} must not be a token, which is secret; ${remedy}`);
}

const isText = (value: unknown): boolean => typeof value === 'string';

export function identityOf(id: string): string {
  return IDENTITY + id;
}

/** Undefined for a client with the plain token. */
export function idOfClient(client: string): string | undefined {
  if (!client.startsWith(IDENTITY)) return undefined;
  return client.slice(IDENTITY.length, IDENTITY.length + ID_DIGITS);
}
