import { describe, expect, it } from 'vitest';
import {
  deepJsonText,
  freshFrozenCopy,
  frozenCopy,
  isStrictJson,
  jsonText,
} from '../../src/index.ts';

describe('text of what JSON can hold', () => {
  it.each([null, true, 0, -1.5, '', 'é', [], [1, [null]], {}, { a: { b: [1] } }])(
    'is read as it was written: %j',
    (value) => {
      expect(JSON.parse(jsonText('it', value))).toEqual(value);
    },
  );

  it('leaves out what is undefined, which reads the same', () => {
    expect(jsonText('it', { a: 1, note: undefined })).toBe('{"a":1}');
  });

  it('refuses what JSON would change in silence, and names the place', () => {
    const circle: unknown[] = [];
    circle.push(circle);
    const wrong = [
      ...[undefined, Number.NaN, Number.POSITIVE_INFINITY, 1n, Symbol('s'), () => {}],
      ...[new Date(), new Map(), new Uint8Array(1), [undefined], new Array(2), circle],
    ];
    for (const value of wrong) expect(() => jsonText('it', value)).toThrow(TypeError);
    expect(() => jsonText('it', { order: { at: new Date() } })).toThrow(/^it\.order\.at .* a Date/);
  });
});

describe('the JSON rule sets', () => {
  const nested = (levels: number): unknown => (levels === 0 ? 1 : [nested(levels - 1)]);

  it('each enforce their own depth limit', () => {
    expect(jsonText('it', nested(100))).toHaveLength(201);
    expect(() => jsonText('it', nested(101))).toThrow(TypeError);
    for (const copy of [frozenCopy, freshFrozenCopy]) {
      expect(() => copy('it', [copy('it', nested(101))])).toThrow('nested more than 100 deep');
      expect(copy('it', nested(101))).toEqual(nested(101));
    }
    expect(deepJsonText(nested(200))).toHaveLength(401);
    expect(isStrictJson(nested(200))).toBe(true);
  });

  it('differ on undefined', () => {
    expect(deepJsonText({ a: undefined })).toBe('{}');
    expect(() => deepJsonText([undefined])).toThrow("'0' in the value is undefined");
    expect(frozenCopy('it', { a: undefined })).toStrictEqual({});
    expect(isStrictJson({ a: undefined })).toBe(false);
  });

  it('differ on reusing earlier copies', () => {
    const earlier = frozenCopy('it', { a: [1] });
    expect(frozenCopy('it', [earlier])[0]).toBe(earlier);
    expect(freshFrozenCopy('it', [earlier])[0]).not.toBe(earlier);
  });
});
