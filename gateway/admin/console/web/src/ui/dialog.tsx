// The one dialog, and the line that says what was done. They belong to the frame, so that they stay as they are
// when the row that opened them changes or goes.
import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { Refusal, messageOf } from "../hub/request";
import { Store, useStore } from "../store";
import { type Field, type Values, Form } from "./form";
import { Text, shown } from "./text";

export interface Question {
  title: string;
  body?: ComponentChildren;
  parts?: ComponentChildren;
  fields?: Field[];
  submit?: string;
  danger?: boolean;
  wide?: boolean;
  /** Returns what was done, or what to show next. Without it the dialog only shows its body. */
  run?(values: Values): Promise<string | Question>;
}

const asked = new Store<Question | null>(null);
const told = new Store("");
let toldTimer = 0;

addEventListener("hashchange", () => asked.set(null));

export function tell(text: string): void {
  told.set(text);
  clearTimeout(toldTimer);
  toldTimer = setTimeout(() => told.set(""), 6000);
}

/** Says what was done, or opens the dialog that comes next. */
export const show = (outcome: string | Question) => (typeof outcome === "string" ? tell(outcome) : asked.set(outcome));

/** Calls `run` with `path`. If the hub answers that this would delete at once, it asks, and runs it again as confirmed. */
export async function confirming(
  path: string,
  run: (path: string) => Promise<string | Question>,
): Promise<string | Question> {
  try {
    return await run(path);
  } catch (problem) {
    if (!(problem instanceof Refusal) || problem.body.code !== "would_delete") throw problem;
    return {
      title: "Delete at once?",
      body: `${problem.message.replace(/^this/, "This").replace(/;[^;]*$/, "")}, and cannot be undone.`,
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
  async function onClick() {
    try {
      asked.set({ submit: label, danger: look === "danger", ...(await ask()) });
    } catch (problem) {
      asked.set({ title: "That did not work", body: messageOf(problem) });
    }
  }
  return (
    <button type="button" class={look} onClick={onClick}>
      {label}
    </button>
  );
}

function Dialog({ question }: { question: Question }) {
  const { title, body, parts, fields, submit = "", danger, wide, run } = question;
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    if (parts) dialog?.querySelector<HTMLElement>(".field :enabled")?.focus();
    return () => dialog?.close(); // gives the focus back
  }, []);
  const close = () => asked.value === question && asked.set(null);
  async function answer(values: Values) {
    const outcome = await run?.(values).catch((problem) => {
      if (asked.value === question) throw problem;
      return { title: "That did not work", body: messageOf(problem) };
    });
    if (typeof outcome === "object") return asked.set(outcome);
    close();
    tell(outcome ?? "");
  }
  const leave = (
    <button type="button" onClick={close}>
      {run ? "Cancel" : "Close"}
    </button>
  );
  return (
    <dialog ref={element} class={wide ? "wide" : ""} aria-labelledby="dialog-title" onClose={close}>
      <h2 id="dialog-title">
        <Text of={title} max={120} />
      </h2>
      {shown(body)}
      {run ? (
        <Form parts={parts} fields={fields} submit={submit} danger={danger} run={answer}>
          {leave}
        </Form>
      ) : (
        <div class="actions end">{leave}</div>
      )}
    </dialog>
  );
}

export function Overlays() {
  const question = useStore(asked);
  const text = useStore(told);
  useLayoutEffect(() => () => asked.set(null), []); // the next to sign in must not find it open
  return (
    <>
      {question && <Dialog key={question.title} question={question} />}
      <div class="toast" role="status">
        {text && <Text of={text} max={200} />}
      </div>
    </>
  );
}
