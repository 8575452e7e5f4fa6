declare const REQUESTS = "saga-request";
declare function isSagaStream(name: string): boolean;
export { REQUESTS, isSagaStream };
