/** Chromium loads these pages of its own interface for every window, even without a display. */
const INTERFACE = [
  ...['InitialWebUI', 'PreloadTopChromeWebUI', 'SpareRendererForSitePerProcess'],
  ...['WebUIOmniboxAimPopup', 'WebUIOmniboxPopup', 'WebUIReloadButton'],
];

/** What playwright-core 1.65 disables. Chromium reads only the last `--disable-features`. */
const OF_PLAYWRIGHT = [
  ...['AimEnabled', 'AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync'],
  ...['DestroyProfileOnBrowserClose', 'HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades'],
  ...['LensOverlay', 'MediaRouter', 'NetworkTimeServiceQuerying', 'OptimizationHints'],
  ...['PaintHolding', 'PreconnectToSearch', 'TcpPortRandomizationWin'],
  ...['ThirdPartyStoragePartitioning'],
];

/** For Playwright's `launch`. With them, a new page takes less than a third of the CPU time. */
export const CHROMIUM_ARGS: string[] = [
  '--no-sandbox',
  '--disable-background-networking',
  `--disable-features=${[...OF_PLAYWRIGHT, ...INTERFACE].join()}`,
];
