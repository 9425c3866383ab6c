// What the API says of issuers and certificates (docs/devices/certificates.md).
import { useWatch } from "../../hub/hooks";
import { may } from "../../hub/session";
import type { Field } from "../../ui";

export interface Issuer {
  id: string;
  subject: string;
  ends_s: number;
  state: "current" | "ready" | "former" | "retired";
  signs_here: boolean;
  /** Only with ?count=true. */
  devices?: number;
}

export interface Issuers {
  issuers: Issuer[];
  /** When the current one was chosen, and within how many days the devices are to move to it. */
  since_s?: number;
  move_days?: number;
}

export const useIssuers = () => useWatch<Issuers>(may("platform") && "/v1/issuers");

export const hasPassed = (seconds?: number) => !!seconds && seconds * 1000 <= Date.now();

/** The words of RFC 5280 §5.3.1. */
export const REASON = {
  name: "reason",
  label: "Reason",
  options: [
    ["unspecified", "Not specified"],
    ["keyCompromise", "The key is compromised"],
    ["superseded", "It is superseded"],
    ["cessationOfOperation", "It is out of service"],
    ["affiliationChanged", "Its owner has changed"],
    ["privilegeWithdrawn", "Its rights are withdrawn"],
  ],
} satisfies Field;
