// What the API says of rules (docs/api.md, "Rules").

export interface RuleFile {
  name: string;
  text: string;
}

export interface Version {
  version: number;
  comment: string;
  at_ms: number;
  files: RuleFile[];
}

/** Texts and SQL are there only for those who may write rules. */
export interface RuleSets {
  /** 0: each node runs its own rules_dir. */
  active: number;
  versions: Version[];
  /** `set` is null if the node did not answer. */
  nodes: { active: number; set: string | null }[];
  evaluated: {
    rules: { id: string; description: string; enabled: boolean; sql?: string }[];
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

export const activeFiles = ({ active, versions, evaluated }: RuleSets) =>
  versions.find(({ version }) => version === active)?.files ?? evaluated?.files ?? [];
