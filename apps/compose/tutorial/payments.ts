/** A provider must ignore a repeated call with the same reference, and a charge after its refund. */
export interface Payments {
  /** Resolves with false if the card is declined. */
  charge(reference: string, amount: number, card: string, signal: AbortSignal): Promise<boolean>;
  refund(reference: string, signal: AbortSignal): Promise<unknown>;
}

/** Stands in for your provider. */
export const testPayments: Payments = {
  charge: async (_reference, _amount, card) => card === 'good',
  refund: async () => {},
};
