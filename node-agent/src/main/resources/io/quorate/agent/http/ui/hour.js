// The last hour: one bar for the worst of each step, the newest at the right. -1 is "not known", and is left blank.

// A young agent has not seen an hour: its picture is of ten minutes at least.
const width = hour => Math.min(hour.steps, Math.max(60, hour.writes.length));

function bars(hour, values, height) {
  const first = width(hour) - values.length;
  return values.map((value, step) => height(value) > 0 ? `M${first + step} 100v${-height(value).toFixed(1)}h1V100z` : '').join('');
}

function picture(kind, hour, label, ...paths) {
  return element(kind, {viewBox: `0 0 ${width(hour)} 100`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label}, paths);
}

// `least` is the smallest top of the scale, so that what is harmless looks flat.
function figure(hour, title, values, words, least) {
  const most = Math.max(-1, ...values);
  const top = Math.max(most, least);
  const worst = most < 0 ? 'unknown' : `maximum ${words(most)}`;
  const d = bars(hour, values, value => value < 0 ? 0 : Math.max(3, 100 * value / top));
  return element('figure', row(title, element('small', worst)), picture('svg', hour, `${title}: ${worst}`, element('path', {d})));
}

function strip(hour) {
  const phases = [['good', 'yes'], ['warn', 'paused'], ['unknown', 'unknown'], ['bad', 'no'], ['unknown', 'standby cluster']];
  const seen = phases.filter((phase, number) => hour.writes.includes(number));
  const paths = phases.map(([tone], number) => element(`path.${tone}`, {d: bars(hour, hour.writes, phase => phase === number ? 100 : 0)}));
  return element('figure',
    element('div.row', element('span', 'Writes'), element('small', seen.map(([tone, word]) => element(`span.key.${tone}`, word)))),
    picture('svg.strip', hour, `Writes: ${seen.map(([, word]) => word).join(', ')}`, paths));
}

function lastHour(hour, now) {
  return [
    element('h2', 'The last hour'),
    strip(hour),
    figure(hour, 'Lag of the slowest standby', hour.lag_bytes, bytes, 1 << 20),
    figure(hour, 'Lease renewal time', hour.renewal_ms, millis, 100),
    figure(hour, `Agent pauses on ${now.node}`, hour.pause_ms, millis, 500),
    row(element('small', ago(width(hour) * hour.step_ms)), element('small', 'now')),
  ];
}
