// What the API says of rules (docs/reference/rule-api.md).
import type { Decoder } from "../../ui";

export interface RuleFile {
  name: string;
  text: string;
}

export interface Version {
  version: number;
  comment: string;
  at_ms: number;
  files: RuleFile[];
  /** It was a canary, and has never been active. */
  only_tried?: boolean;
  /** Why its files have no texts. */
  files_withheld?: string;
}

/** Texts and SQL are there only for those who may write rules. */
export interface RuleSets {
  /** 0: each node runs its own rules_dir. */
  active: number;
  /** The version that is being tried. 0: none. */
  canary: number;
  versions: Version[];
  /** `set` is null if the node did not answer. */
  nodes: { active: number; set: string | null }[];
  evaluated: {
    rules: { id: string; description: string; enabled: boolean; sql?: string; has_memory?: boolean }[];
    decoders?: Decoder[];
    files?: RuleFile[];
    files_withheld?: string;
  } | null;
}

export interface Diagnostic {
  file: string;
  line: number;
  column: number;
  message: string;
}

export interface Check {
  errors: Diagnostic[];
  hints?: Diagnostic[];
  tests?: {
    passed: number;
    failed: number;
    results: { rule: string; test: string; file: string; line: number; passed: boolean; difference: string }[];
  };
  changes?: Record<"added" | "changed" | "removed", string[]>;
}

export const CANARY_PATH = "/v1/rules/canary";

/** What both versions of a rule have made of the same messages. Null: that version does not run the rule. */
export type Compared = { id: string } & Record<
  "active" | "canary",
  Record<"matched" | "passed" | "remembered" | "failed", number> | null
>;

export interface Canary {
  state: "none" | "running" | "promoted" | "withdrawn";
  reason: string;
  version: number;
  /** The version beside which it runs. */
  base: number;
  percent: number;
  for_s: number;
  min_messages: number;
  manual: boolean;
  started_at_ms: number;
  ended_at_ms: number;
  /** Counted only while it runs. */
  messages?: number;
  rules?: Compared[];
}

export const activeFiles = ({ active, versions, evaluated }: RuleSets) =>
  versions.find((one) => one.version === active && !one.files_withheld)?.files ?? evaluated?.files ?? [];

/** Why the files in force can be neither shown nor changed here. */
export const withheld = ({ evaluated }: RuleSets) =>
  evaluated?.files_withheld &&
  `You cannot change the rules here, because ${evaluated.files_withheld}. Ask an admin, or use causeway rules apply.`;

export const FOLDER_ENDS =
  "The rules of rules_dir are kept as a version, to which you can roll back. Edits in that folder then count no more.";
