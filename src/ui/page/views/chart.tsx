/** One figure of all members over time, with a mark at each new epoch. */
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import type { Sample } from '../../monitor.js';

/** These can be read in both themes. */
const COLOURS = ['#3b82f6', '#e0860a', '#14a38b', '#b45fd6', '#e0567c', '#7d9b1e', '#8a7f72'];
const INK = '#7b8594';
const GRID = '#7b859426';
const STEPS = [1, 10, 100, 1000, 10_000, 100_000].flatMap((unit) => [unit, 2 * unit, 5 * unit]);
const HEIGHT = 140;

export const colourOf = (id: number): string => COLOURS.at((id - 1) % COLOURS.length) ?? INK;

interface ChartProps {
  readonly title: string;
  readonly figure: keyof Sample['members'][number];
  readonly ids: readonly number[];
  readonly samples: readonly Sample[];
}

function markElections(plot: uPlot, samples: readonly Sample[]): void {
  const { ctx, bbox } = plot;
  ctx.save();
  Object.assign(ctx, { fillStyle: INK, textAlign: 'right', textBaseline: 'bottom' });
  for (const { timeMs, newEpoch } of samples) {
    if (newEpoch === null) continue;
    const x = Math.round(plot.valToPos(timeMs / 1000, 'x', true));
    ctx.fillRect(x, 0, devicePixelRatio, bbox.top + bbox.height);
    ctx.fillText(`epoch ${newEpoch} `, x, bbox.top);
  }
  ctx.restore();
}

export function Chart({ title, figure, ids, samples }: ChartProps) {
  const place = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(null);
  const shown = useRef(samples);
  useEffect(() => {
    const element = place.current;
    if (!element) return undefined;
    const axis = {
      stroke: INK,
      font: '11px system-ui, sans-serif',
      grid: { stroke: GRID, width: 1 },
      ticks: { show: false },
    };
    const made = new uPlot(
      {
        width: element.clientWidth,
        height: HEIGHT,
        padding: [16, 24, 0, 0],
        cursor: { show: false },
        legend: { show: false },
        scales: {
          x: { range: (_, least, most) => [Math.min(least, most - 30), most] },
          y: { range: (_, __, most) => [0, Math.max(1, 1.15 * most)] },
        },
        axes: [
          { ...axis, size: 22, space: 80, values: '{HH}:{mm}:{ss}' },
          { ...axis, size: 42, incrs: STEPS },
        ],
        series: [{}, ...ids.map((id) => ({ stroke: colourOf(id), width: 1.5, points: { show: false } }))],
        hooks: { draw: [(self) => markElections(self, shown.current)] },
      },
      [[], ...ids.map(() => [])],
      element,
    );
    plot.current = made;
    const sizes = new ResizeObserver(() => made.setSize({ width: element.clientWidth, height: HEIGHT }));
    sizes.observe(element);
    return () => {
      sizes.disconnect();
      made.destroy();
    };
  }, []);
  useEffect(() => {
    shown.current = samples;
    plot.current?.setData([
      samples.map(({ timeMs }) => timeMs / 1000),
      ...ids.map((id) => samples.map(({ members }) => members[id]?.[figure] ?? null)),
    ]);
  }, [samples]);
  const last = (id: number): string =>
    samples.at(-1)?.members[id]?.[figure]?.toLocaleString('en', { maximumFractionDigits: 1 }) ?? '–';
  return (
    <figure>
      <figcaption>
        <span>{title}</span>
        {ids.map((id) => (
          <b title={`Member ${id}, now`}>
            <i class="dot" style={{ background: colourOf(id) }} /> {last(id)}
          </b>
        ))}
      </figcaption>
      <div ref={place} />
    </figure>
  );
}
