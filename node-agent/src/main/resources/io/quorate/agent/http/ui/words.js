// Figures in words, with the units of clusterctl.

function bytes(count) {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'];
  let unit = 0;
  for (; count >= 1024; unit++) count /= 1024;
  return `${count.toFixed(unit > 0 && count < 10 ? 1 : 0)} ${units[unit]}`;
}

function span(ms) {
  const [size, unit] = [[864e5, 'd'], [36e5, 'h'], [6e4, 'min']].find(([each]) => ms >= 2 * each) ?? [1e3, 's'];
  return `${Math.floor(Math.max(0, ms) / size)} ${unit}`;
}

const millis = ms => ms < 1000 ? `${ms} ms` : `${(ms / 1000).toFixed(1)} s`;
const ago = ms => `${span(ms)} ago`;
const counted = (count, thing) => `${count} ${thing}${count === 1 ? '' : 's'}`;

// What a node's clock said. It is never compared with another clock, this browser's least of all.
function stamp(ms) {
  const time = new Date(ms);
  return isNaN(time) ? `${ms} ms after 1970` : `${time.toISOString().slice(0, -5).replace('T', ' ')} UTC`;
}

// The tone and the words for what the beginning of an epoch has cost.
function loss(epoch) {
  const proven = 'No commit that the synchronous standbys had confirmed was lost';
  const [tone, text] = {
    first: ['plain', ''],
    nothing: ['good', proven],
    unacknowledged: ['good', `${proven} (${bytes(epoch.lost_bytes)} of unconfirmed WAL discarded)`],
    not_known: ['warn', 'Writes may have been lost'],
    writes: ['bad', `At least ${bytes(epoch.lost_bytes)} of WAL was lost`],
  }[epoch.loss];
  if (epoch.discarded === undefined) return [tone, text];
  const found = `Discarded: ${epoch.discarded}, retained on ${epoch.retained_by.join(', ')}`;
  return [tone === 'bad' ? tone : 'warn', text ? `${text}. ${found}` : found];
}
