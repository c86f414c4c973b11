// Asks the agent and keeps the page up to date. All ages count from the agent's uptime, so no wall clock has a part in them.

const ASK_MS = 2000;
// A question that is so much early counts as the one that was due.
const EARLY_MS = 500;
const HOUR_MS = 10000;
const TICK_MS = 200;
const STALE_MS = 5000;
const FIRST_EVENTS = 10;

let now;                 // the last document about the present
let heard = moment();    // when it was asked for
let lead = 0;            // how old it was by then: pages share a document
let hourStep = -1;       // of the agent's uptime, in which the last hour was fetched
let failure = '';

function moment() {
  return [performance.now(), Date.now()];
}

// The first clock may stand still while a phone sleeps, the second may be set. The longer time is the careful one.
const since = then => Math.max(...moment().map((value, clock) => value - then[clock]));
const age = () => lead + since(heard);
const uptime = () => now.uptime_ms + age();
const isStale = () => since(heard) > STALE_MS;

async function ask(name) {
  const patience = new AbortController();
  const timer = setTimeout(() => patience.abort(), STALE_MS);
  try {
    const answer = await fetch(`ui/${name}`, {signal: patience.signal});
    if (!answer.ok) throw new Error(`${name}: ${answer.status} ${await answer.text()}`);
    return [await answer.json(), answer.headers];
  } finally {
    clearTimeout(timer);
  }
}

async function refresh() {
  const asked = moment();
  const [latest, headers] = await ask('now.json');
  if (latest.run !== now?.run) {
    // Another agent, perhaps of another release, whose documents this page does not know.
    if (now && latest.version !== now.version) location.reload();
    byId('list').replaceChildren();
    hourStep = -1;
  }
  [now, heard] = [latest, asked];
  lead = Number(headers.get('quorate-uptime-ms') ?? now.uptime_ms) - now.uptime_ms;
  draw();
  await Promise.all([refreshEvents(), refreshHour()]);
}

async function refreshHour() {
  const step = Math.floor((uptime() + EARLY_MS) / HOUR_MS);
  if (step === hourStep) return;
  const [hour] = await ask('hour.json');
  hourStep = step;
  show(byId('hour'), lastHour(hour, now));
}

const numberOf = shown => Number(shown?.dataset.number ?? 0);

async function refreshEvents() {
  const list = byId('list');
  const newest = numberOf(list.firstChild);
  if (newest === now.events) return;
  const [{events, oldest}] = await ask('events.json');
  const news = events.filter(told => told.number > newest);
  if (newest > 0 && newest < now.events && news.length < events.length) {
    list.prepend(...news.map(told => event(told, uptime())));
  } else {
    // More have happened than one answer holds: a list with a gap would mislead.
    list.replaceChildren(...events.slice(0, FIRST_EVENTS).map(told => event(told, uptime())));
  }
  while (list.lastChild && numberOf(list.lastChild) < oldest) list.lastChild.remove();
  byId('older').hidden = numberOf(list.lastChild) <= oldest;
}

async function showOlder() {
  const list = byId('list');
  const last = list.lastChild;
  const [{events, oldest}] = await ask(`events.json?before=${numberOf(last)}`);
  if (list.lastChild === last) list.append(...events.map(told => event(told, uptime())));
  byId('older').hidden = numberOf(list.lastChild) <= oldest;
}

function draw() {
  document.querySelector('main').hidden = false;
  for (const section of [problems, nodes, operations, lease, losses, backups, restart, epochs]) show(byId(section.name), section(now, uptime()));
  for (const time of document.querySelectorAll('#list time[data-at]')) setText(time, ago(uptime() - time.dataset.at));
  drawVerdict();
  drawLease();
}

function drawVerdict() {
  const tone = isStale() ? 'unknown' : toneOf(now);
  document.body.classList.toggle('stale', isStale());
  byId('verdict').className = tone;
  show(byId('verdict'), isStale() ? silence(now, age(), failure !== '') : verdict(now, uptime()));
  document.title = `${{good: '✓', warn: '!', bad: '✗', unknown: '?'}[tone]} ${document.querySelector('h1').textContent} · ${now?.cluster ?? 'Quorate'}`;
  show(byId('footer'), now && `Quorate ${now.version} · coordinator ${now.coordinator ?? 'unknown'} · This page is read-only.`,
    failure && element('p', `The last request failed: ${failure}`));
}

function drawLease() {
  const [share, tone, words] = leaseLeft(now, age(), isStale());
  byId('bar').className = tone;
  byId('bar').style.transform = `scaleX(${Math.min(1, share)})`;
  setText(byId('left'), words);
}

function tick() {
  if (document.hidden) return;
  if (isStale()) drawVerdict();
  if (now) drawLease();
}

function tell(error) {
  failure = error.message;
}

// All pages ask in the same moment, by the agent's clock: it wakes up once for them, and writes one document.
const untilNext = () => (now && ASK_MS + EARLY_MS - (uptime() + EARLY_MS) % ASK_MS) || ASK_MS;

// A page that nobody sees asks nothing.
async function goOn() {
  if (!document.hidden) await refresh().then(() => failure = '', tell);
  setTimeout(goOn, untilNext());
}

document.addEventListener('click', click => {
  if (click.target.id === 'older') showOlder().catch(tell);
  else if (click.target.dataset?.copy !== undefined) copy(click.target);
});
setInterval(tick, TICK_MS);
goOn();
