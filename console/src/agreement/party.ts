export type Role = "operator" | "trustee" | "overseer" | "recipient";

export type Power = "read" | "decide-tickets" | "review-emergencies" | "suspend";
/** In the order in which an order lists them. */
export const POWERS: readonly Power[] = ["read", "decide-tickets", "review-emergencies", "suspend"];

export interface Owner {
  country: string;
  party: string;
  /** In millionths, so that shares add up exactly. */
  share: number;
}

export interface Party {
  name: string;
  /** "" if the agreement gives none, as is `contact`. */
  legalName: string;
  contact: string;
  line: number;
  role: Role;
  country: string;
  key: string;
  operatedBy: string;
  controlledBy: string[];
  viewedFrom: string[];
  sharesWith: string[];
  owners: Owner[];
  /** What it may delegate to its staff. */
  delegable: Power[];
  /** The transfer safeguard that it declares (GDPR 46); "" for none. */
  safeguard: string;
  /** Under which it stands: its own, its owners' and operators', and those from which people look. */
  countries: string[];
}
