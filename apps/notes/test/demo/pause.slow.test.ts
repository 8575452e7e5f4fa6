/** The built demo and a page in Chromium, while a user pauses the process that has the database. */
import { CHROMIUM_ARGS, requireChromium } from '@ds/demo/built';
import { chromium } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { agreement, BrowserUser } from '../../src/demo/browser-user.ts';
import { buildDemo } from '../support/built-demo.ts';

const executablePath = requireChromium();
/** Longer than the servers wait for the database. */
const PAUSE_MS = 20_000;

it.skipIf(executablePath === undefined)(
  'keeps its notes and reconnects after the database was paused',
  async () => {
    const built = await buildDemo();
    onTestFinished(() => built.remove());
    const demo = built.run([]);
    onTestFinished(async () => {
      demo.signal('SIGCONT');
      await demo.close();
    });
    const browser = await chromium.launch({ executablePath: executablePath!, args: CHROMIUM_ARGS });
    onTestFinished(() => browser.close());
    const complaints: unknown[] = [];
    const visit = { url: await demo.url(), complain: (text: string) => void complaints.push(text) };
    const ada = await BrowserUser.visit(browser, { ...visit, name: 'Ada' });
    await ada.begin('Plans\nbefore');
    await ada.isSaved();

    demo.signal('SIGSTOP');
    await ada.write(' during');
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
    expect(await ada.page.locator('.side .saving').textContent()).not.toBe('Saved');
    demo.signal('SIGCONT');

    // This throws if the demo has ended. Its output shows that the servers have noticed the pause.
    await demo.until(() => /^! .*server-\d/m.exec(demo.output) ?? undefined);
    await ada.isSaved();
    const ben = await BrowserUser.visit(browser, { ...visit, name: 'Ben' });
    await ben.follow(ada);
    await ben.write(' after');
    expect(await agreement([ada, ben], 'after')).toEqual(['Plans', 'before during after']);
    expect([await demo.close(), complaints]).toEqual([0, []]);
  },
  300_000,
);
