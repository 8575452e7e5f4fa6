/** The sagas of golden/inbox-1.json. */
import { type Definition, saga } from '../src/index.ts';
import { cart } from './golden-runs.ts';

function text(payload: unknown): string {
  if (typeof payload === 'string') return payload;
  throw new TypeError('not a card');
}

const parcel = saga(
  'parcel',
  async (ctx, item: string) => `${item} in ${await ctx.receive('van')}`,
);
const order = saga('order', { signals: { card: text, note: null } }, async (ctx, item: string) => {
  await ctx.step('reserve', { run: () => item, compensate() {} });
  const cards = [await ctx.receive('card'), await ctx.receive('card')];
  if (ctx.patched('progress')) ctx.progress('packing');
  return [cards, await ctx.child('parcel', parcel, item), await ctx.receive('note')];
});

export const SAGAS: Definition[] = [order, parcel, cart];
