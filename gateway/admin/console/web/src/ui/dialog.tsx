// The dialogs, and the line that says what was done. They belong to the frame, so that they stay as they are
// when the row that opened them changes or goes.
import type { ComponentChildren } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { pageIsCurrent } from "../hub/hooks";
import { Conflict, Refusal, UnknownOutcome, messageOf } from "../hub/request";
import { Store, useStore } from "../store";
import { Edits, KeptEdits } from "./edits";
import { type Field, type Values, Form } from "./form";
import { Notice } from "./layout";
import { Text, shown } from "./text";

export interface Question {
  title: string;
  body?: ComponentChildren;
  parts?: ComponentChildren;
  fields?: Field[];
  submit?: string;
  /** Further buttons, as of a Form. */
  others?: string[];
  danger?: boolean;
  wide?: boolean;
  /** Returns what was done, or what to show next. Without it the dialog only shows its body. */
  run?(values: Values): Promise<string | Question>;
}

interface Asked {
  question: Question;
  id: number;
  /** Set once its dialog is shown. */
  edits?: Edits;
}

/** The last one is shown. Those before it are filled forms that have led to it, and Cancel returns to them. */
const asked = new Store<Asked[]>([]);
let askedCount = 0;
const told = new Store("");
let toldTimer = 0;

addEventListener("hashchange", () => asked.set([]));
addEventListener("beforeunload", (event) => {
  if (asked.value.some(({ edits }) => edits?.any)) event.preventDefault();
});

const open = (question: Question, over: Asked[] = []) => asked.set([...over, { question, id: ++askedCount }]);

export function tell(text: string): void {
  told.set(text);
  clearTimeout(toldTimer);
  toldTimer = setTimeout(() => told.set(""), 6000);
}

/** Says what was done, or opens the dialog that comes next. */
export const show = (outcome: string | Question) => (typeof outcome === "string" ? tell(outcome) : open(outcome));

/** The dialog for a change that has thrown `problem`. */
export const failed = (problem: unknown): Question => ({
  title: problem instanceof UnknownOutcome ? "The outcome is not known" : "That did not work",
  body: messageOf(problem),
});

/** Calls `run` with `path`. If the hub answers that this would delete at once, it asks, and runs it again as confirmed. */
export async function confirming(
  path: string,
  run: (path: string) => Promise<string | Question>,
): Promise<string | Question> {
  try {
    return await run(path);
  } catch (problem) {
    if (!(problem instanceof Refusal) || problem.body.code !== "would_delete") throw problem;
    const undoing = path.startsWith("/v1/rules")
      ? ". Going back to a version restores its rules, but no messages."
      : ", and cannot be undone.";
    return {
      title: "Delete at once?",
      body: problem.message.replace(/^this/, "This").replace(/;[^;]*$/, "") + undoing,
      submit: "Delete",
      danger: true,
      run: () => run(`${path}${path.includes("?") ? "&" : "?"}confirm=true`),
    };
  }
}

/** A button that opens a dialog. `ask` may first fetch what the dialog has to say. */
export function Action({
  label,
  look,
  ask,
}: {
  label: string;
  look?: "primary" | "danger" | "link";
  ask(): Question | Promise<Question>;
}) {
  const latestAsk = useRef(ask);
  latestAsk.current = ask;
  async function onClick() {
    try {
      await pageIsCurrent(); // A form with the revision from before one's own change would be refused.
      open({ submit: label, danger: look === "danger", ...(await latestAsk.current()) });
    } catch (problem) {
      open({ title: "That did not work", body: messageOf(problem) });
    }
  }
  return (
    <button type="button" class={look} onClick={onClick}>
      {label}
    </button>
  );
}

function Dialog({ own, covered }: { own: Asked; covered: boolean }) {
  const { title, body, parts, fields, submit = "", others, danger, wide, run } = own.question;
  const element = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  const [restored, setRestored] = useState(false);
  const [overtaken, setOvertaken] = useState<string[]>([]);
  const edits = (own.edits ??= new Edits(
    title,
    () => setRestored(true),
    (text) => setOvertaken((all) => [...all, text]),
  ));
  const outdated = useRef(false);
  useLayoutEffect(() => {
    if (covered) return;
    const dialog = element.current;
    dialog?.showModal();
    if (parts) dialog?.querySelector<HTMLElement>(".field :enabled")?.focus();
    return () => dialog?.close(); // gives the focus back
  }, [covered]);
  const isShown = () => asked.value.at(-1) === own;
  const close = () => isShown() && asked.set(asked.value.slice(0, -1));
  function cancel() {
    // After a conflict the form has to be opened anew, and gets the edits back that still apply.
    if (!outdated.current) edits.forget();
    close();
  }
  async function answer(values: Values) {
    const chain = asked.value;
    let outcome;
    try {
      outcome = (await run?.(values)) ?? "";
    } catch (problem) {
      outdated.current = problem instanceof Conflict;
      if (isShown()) throw problem;
      return open(failed(problem), asked.value);
    }
    if (typeof outcome === "object" && outcome.run) {
      const forms = isShown() ? chain.filter(({ question }) => question.fields ?? question.parts) : [];
      return open(outcome, forms);
    }
    for (const one of chain) one.edits?.forget();
    asked.set(asked.value.filter((one) => !chain.includes(one)));
    if (typeof outcome === "object") open(outcome, asked.value);
    else tell(outcome);
  }
  const leave = (
    <button type="button" onClick={cancel}>
      {run ? "Cancel" : "Close"}
    </button>
  );
  return (
    <dialog
      ref={element}
      class={wide ? "wide" : ""}
      aria-labelledby={titleId}
      onClose={() => element.current?.open || close()}
    >
      <h2 id={titleId}>
        <Text of={title} max={120} />
      </h2>
      {shown(body)}
      <Notice>{restored && "Your unsaved edits are back, except for secrets. Cancel discards them."}</Notice>
      {overtaken.map((text) => (
        <Notice tone="warn">
          Somebody has changed a field since you typed this into it, so it is not back: <Text of={text} max={2000} />
        </Notice>
      ))}
      {run ? (
        <KeptEdits.Provider value={edits}>
          <Form parts={parts} fields={fields} submit={submit} others={others} danger={danger} run={answer}>
            {leave}
          </Form>
        </KeptEdits.Provider>
      ) : (
        <div class="actions end">{leave}</div>
      )}
    </dialog>
  );
}

export function Overlays() {
  const all = useStore(asked);
  const text = useStore(told);
  useLayoutEffect(() => () => asked.set([]), []); // the next to sign in must not find them open
  return (
    <>
      {all.map((one) => (
        <Dialog key={one.id} own={one} covered={one !== all.at(-1)} />
      ))}
      <div class="toast" role="status">
        {text && <Text of={text} max={200} />}
      </div>
    </>
  );
}
