// Small parts that the cards share.
import type { ComponentChildren, VNode } from "preact";
import type { Tone } from "./verdict";

export function Card(props: { title: string; children: ComponentChildren }): VNode {
  return (
    <section class="card" aria-label={props.title}>
      <h2>{props.title}</h2>
      {props.children}
    </section>
  );
}

const CIRCLE = "M12 2a10 10 0 1 0 0 20a10 10 0 1 0 0-20";
const SHAPES: Record<Tone, string> = {
  good: `${CIRCLE}M7.5 12.5l3 3l6-7`,
  neutral: `${CIRCLE}M12 11v6M12 7v.5`,
  warning: "M12 3l10 18H2zM12 10v4M12 17.5v.1",
  bad: "M8 2h8l6 6v8l-6 6H8l-6-6V8zM9 9l6 6M15 9l-6 6",
};

/** A tone's colour always comes with its shape. */
export function Sign({ tone }: { tone: Tone }): VNode {
  return (
    <svg class={`sign ${tone}`} viewBox="0 0 24 24" aria-hidden="true">
      <path d={SHAPES[tone]} />
    </svg>
  );
}

/** A line below the verdict. What stands between backticks is shown as a command. */
export function Notice({ tone, text }: { tone: Tone; text: string }): VNode {
  const parts = text
    .split("`")
    .map((part, index) => (index % 2 ? <code key={part}>{part}</code> : part));
  return (
    <p class={`banner ${tone}`}>
      <Sign tone={tone} />
      <span>{parts}</span>
    </p>
  );
}

/** Draws what the text beside it says. */
export function Bar({ share, tone }: { share: number; tone: Tone }): VNode {
  return (
    <div class={`bar ${tone}`}>
      <div style={{ width: `${100 * Math.min(share, 1)}%` }} />
    </div>
  );
}

export function Figures({ values }: { values: Record<string, string> }): VNode {
  return (
    <dl class="figures">
      {Object.entries(values).map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}
