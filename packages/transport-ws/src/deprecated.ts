/** Names of earlier releases. */
import {
  type ClientListener,
  type ClientListenerStatus,
  openClientListener,
} from './listener/client-listener.ts';
import type {
  ClientHandshakeInfo,
  ClientHandshakeSignal,
  ClientListenerOptions,
} from './listener/client-listener-options.ts';
import type { UpgradeRequest } from './node/upgrade-request.ts';

/** @deprecated Use {@link openClientListener}. */
export const openClientDoor: typeof openClientListener = openClientListener;
/** @deprecated Use {@link ClientListener}. */
export type ClientDoor = ClientListener;
/** @deprecated Use {@link ClientListenerOptions}. */
export type ClientDoorOptions = ClientListenerOptions;
/** @deprecated Use {@link ClientListenerStatus}. */
export type ClientDoorStatus = ClientListenerStatus;
/** @deprecated Use {@link ClientHandshakeInfo}. */
export type ClientOpening = ClientHandshakeInfo;
/** @deprecated Use {@link ClientHandshakeSignal}. */
export type ClientOpeningSignal = ClientHandshakeSignal;
/** @deprecated Use {@link UpgradeRequest}. */
export type OpeningRequest = UpgradeRequest;
