import { getEventListeners } from 'node:events';
import { describe, expect, it } from 'vitest';
import { offAbort, onAbort, orAborted } from '../../src/index.ts';

describe('listening to a signal', () => {
  it('adds one listener to the signal, and removes it with the last subscriber', () => {
    const { signal } = new AbortController();
    const all = Array.from({ length: 50 }, () => () => {});
    for (const listener of all) onAbort(signal, listener);
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    for (const listener of all) offAbort(signal, listener);
    expect(getEventListeners(signal, 'abort')).toHaveLength(0);
  });

  it('calls each listener once and in order, skipping those removed meanwhile', () => {
    const controller = new AbortController();
    const { signal } = controller;
    const called: string[] = [];
    const late = (): void => void called.push('late');
    const gone = (): void => void called.push('gone');
    onAbort(signal, () => called.push('first'));
    onAbort(signal, () => {
      called.push('second');
      offAbort(signal, gone);
      onAbort(signal, late);
    });
    onAbort(signal, gone);
    onAbort(signal, () => called.push('last'));
    controller.abort();
    controller.abort();
    onAbort(signal, late);
    expect(called).toEqual(['first', 'second', 'last']);
    offAbort(signal, late);
    onAbort(undefined, late);
    offAbort(undefined, late);
  });

  it('calls the remaining listeners when one throws', async () => {
    const controller = new AbortController();
    const told: string[] = [];
    const thrown = new Promise((resolve) => {
      const others = process.listeners('unhandledRejection');
      process.removeAllListeners('unhandledRejection');
      process.once('unhandledRejection', (error) => {
        for (const listener of others) process.on('unhandledRejection', listener);
        resolve(error);
      });
    });
    onAbort(controller.signal, () => {
      throw new Error('a mistake');
    });
    onAbort(controller.signal, () => told.push('the second'));
    controller.abort();
    expect(told).toEqual(['the second']);
    expect(await thrown).toMatchObject({ message: 'a mistake' });
  });

  it('ends the wait, and handles a later rejection', async () => {
    const controller = new AbortController();
    const { signal } = controller;
    let fail = (_error: Error): void => {};
    const late = new Promise((_resolve, reject) => {
      fail = reject;
    });
    const waiting = orAborted(late, signal);
    controller.abort(new Error('no more'));
    await expect(waiting).rejects.toThrow('no more');
    await expect(orAborted(late, signal)).rejects.toThrow('no more');
    fail(new Error('late rejection'));
    await expect(orAborted(Promise.resolve(1), new AbortController().signal)).resolves.toBe(1);
  });
});
