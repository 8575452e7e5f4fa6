/** The entry points of this app, all built into `dist`. */
export const PROGRAMS: Readonly<Record<string, string>> = {
  demo: 'src/demo/main.ts',
  ledger: 'src/ledger-service.ts',
  orders: 'src/order-service.ts',
  coordinator: 'src/coordinator.ts',
};
