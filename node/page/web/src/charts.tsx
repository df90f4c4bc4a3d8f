// Charts of the last two minutes. Each has a solid and a dashed line, and its last values as text.
import type { VNode } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import { HISTORY_SECONDS, type Sample } from "./history";
import { Card } from "./parts";
import { latency, short } from "./words";

const HEIGHT = 140;

type Format = (value: number) => string;

interface ChartProps {
  title: string;
  history: Sample[];
  lines: Record<"solid" | "dashed", { label: string; field: keyof Sample }>;
  format: Format;
}

function plotOptions(host: HTMLElement, format: Format): uPlot.Options {
  const style = getComputedStyle(host);
  // Asked at each drawing, so that it follows light and dark.
  const colour = (name: string) => (): string => style.getPropertyValue(name);
  const axis: uPlot.Axis = {
    stroke: colour("--quiet"),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: colour("--line"), width: 1 },
    ticks: { show: false },
  };
  // A value between two gaps is no part of a line, so it gets a dot.
  const points: uPlot.Series.Points = {
    show: false,
    filter: (plot, series) =>
      Array.from(plot.data[series] ?? []).flatMap((value, index, all) =>
        value != null && all[index - 1] == null && all[index + 1] == null ? [index] : [],
      ),
  };
  return {
    width: host.clientWidth,
    height: HEIGHT,
    padding: [8, 14, 0, 0],
    legend: { show: false },
    cursor: { show: false },
    scales: {
      x: { time: false, range: [-HISTORY_SECONDS, 0] },
      y: { range: (_plot, _min, max) => [0, 1.1 * (max || 100)] },
    },
    axes: [
      {
        ...axis,
        size: 22,
        incrs: [30, 60, 120],
        values: (_, ticks) => ticks.map((seconds) => (seconds ? `−${-seconds} s` : "now")),
      },
      { ...axis, size: 52, space: 24, values: (_, ticks) => ticks.map((y) => y && format(y)) },
    ],
    series: [
      {},
      { stroke: colour("--solid"), width: 2, points },
      { stroke: colour("--dashed"), width: 2, dash: [6, 4], points },
    ],
  };
}

function Chart({ title, history, lines, format }: ChartProps): VNode {
  const host = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const last = history.at(-1);
  useLayoutEffect(() => {
    const element = host.current as HTMLElement;
    const made = new uPlot(plotOptions(element, format), [[], [], []], element);
    plot.current = made;
    const redraw = (): void => made.setSize({ width: element.clientWidth, height: HEIGHT });
    const size = new ResizeObserver(redraw);
    const dark = matchMedia("(prefers-color-scheme: dark)");
    size.observe(element);
    dark.addEventListener("change", redraw);
    return () => {
      dark.removeEventListener("change", redraw);
      size.disconnect();
      made.destroy();
    };
  }, [format]);
  useLayoutEffect(() => {
    plot.current?.setData([
      history.map((sample) => sample.seconds - (last?.seconds ?? 0)),
      history.map((sample) => sample[lines.solid.field] ?? null),
      history.map((sample) => sample[lines.dashed.field] ?? null),
    ]);
  });
  return (
    <Card title={title}>
      <dl class="lines">
        {Object.entries(lines).map(([stroke, { label, field }]) => (
          <div key={stroke}>
            <dt class={stroke}>{label}</dt>
            <dd class="large">{last?.[field] === undefined ? "–" : format(last[field])}</dd>
          </div>
        ))}
      </dl>
      <div ref={host} class="chart" role="img" aria-label={`${title} in the last two minutes`} />
    </Card>
  );
}

export function OperationsChart({ history }: { history: Sample[] }): VNode {
  const lines = {
    solid: { label: "From clients", field: "operations" },
    dashed: { label: "From peers", field: "peerRecords" },
  } as const;
  return <Chart title="Operations per second" history={history} lines={lines} format={short} />;
}

export function LatencyChart({ history }: { history: Sample[] }): VNode {
  const lines = {
    solid: { label: "Median", field: "medianUs" },
    dashed: { label: "99th percentile", field: "p99Us" },
  } as const;
  return <Chart title="Latency of client calls" history={history} lines={lines} format={latency} />;
}
