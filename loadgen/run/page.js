// Renders the embedded result of `loadgen run`, `merge`, `report` or `cost`. Its strings only become text nodes.
'use strict';

const COLORS = ['#0072b2', '#d55e00', '#009e73', '#cc79a7', '#e69f00', '#56b4e9', '#8e44ad', '#8c6d31', '#7f9c00', '#777'];
const GREY = '#888', WIDTH = 960, RIGHT = WIDTH - 30, TOP = 22;

function fill(node, attributes, children) {
	for (const [name, value] of Object.entries(attributes))
		node.setAttribute(name, value);
	node.append(...children);
	return node;
}

const html = (tag, attributes, ...children) => fill(document.createElement(tag), attributes, children);
const svg = (tag, attributes, ...children) =>
	fill(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes, children);
const label = (x, y, anchor, text) => svg('text', {x, y, 'text-anchor': anchor}, text);
const line = (x1, y1, x2, y2, stroke, width = 1) => svg('line', {x1, y1, x2, y2, stroke, 'stroke-width': width});
const note = text => html('p', {class: 'note'}, text);
const section = (title, ...children) => document.body.append(html('h2', {}, title), ...children);
const count = value => value === undefined ? '-' : value.toLocaleString('en');
const number = value => value.toLocaleString('en', {maximumSignificantDigits: 3});
const signed = (value, format) => (value < 0 ? '-' : '+') + format(Math.abs(value));
const percent = share => number(share * 100) + ' %';
const duration = ns => ns < 1e6 ? number(ns / 1e3) + ' µs' : ns < 1e9 ? number(ns / 1e6) + ' ms' : number(ns / 1e9) + ' s';
const bytes = n => Math.abs(n) < 1e4 ? number(n) + ' B' : Math.abs(n) < 1e6 ? number(n / 1e3) + ' kB' : number(n / 1e6) + ' MB';
const range = (v, format) => `${signed(v.at, format)} [${signed(v.low, format)}, ${signed(v.high, format)}]`;
const bounds = values => [values.reduce((a, b) => Math.min(a, b)), values.reduce((a, b) => Math.max(a, b))];

function table(heads, rows) {
	const row = (tag, cells) => html('tr', {}, ...cells.map(cell => html(tag, {}, cell)));
	return html('div', {class: 'scroll'}, html('table', {}, row('th', heads), ...rows.map(cells => row('td', cells))));
}

// A table that the terminal shows too; see table.h.
function renderFigures({title, rows}, prefix = '') {
	if (rows.length < 2)
		return;
	const isText = rows[0].map((_, column) => rows.slice(1).some(cells => /^[A-Za-z_]/.test(cells[column])));
	const row = (cells, i) => html('tr', {},
		...cells.map((cell, column) => html(i ? 'td' : 'th', isText[column] ? {class: 'text'} : {}, cell)));
	section(prefix + title, html('div', {class: 'scroll'}, html('table', {class: 'figures'}, ...rows.map(row))));
}

function legend(series) {
	return html('div', {class: 'legend'}, ...series.map(s => html('span', {style: `color:${s.color}`}, '━ ' + s.name)));
}

// ---- plots ----

// A scale maps values to pixels and has round ticks that enclose the values.
function steppedScale(low, high, step, from, to) {
	const first = Math.floor(low / step), last = Math.max(Math.ceil(high / step), first + 1);
	return {
		ticks: Array.from({length: last - first + 1}, (_, i) => (first + i) * step),
		at: value => from + (value / step - first) / (last - first) * (to - from),
	};
}

function linearScale(values, from, to) {
	const [low, high] = bounds([0].concat(values)), rough = (high - low || 8) / 8;
	const step = [1, 2, 5, 10].map(m => m * 10 ** Math.floor(Math.log10(rough))).find(s => s >= rough);
	return steppedScale(low, high, step, from, to);
}

function logScale(values, from, to) {
	const log = value => Math.log10(Math.max(value, 1));
	const scale = steppedScale(...bounds(values.map(log)), 1, from, to);
	return {ticks: scale.ticks.map(exponent => 10 ** exponent), at: value => scale.at(log(value))};
}

function drawSeries(plot, series, x, y, format) {
	const d = series.points.map(([px, py], i) =>
		py === null ? '' : `${i > 0 && series.points[i - 1][1] !== null ? 'L' : 'M'}${x.at(px)} ${y.at(py)}`).join('');
	plot.append(svg('path', {d, fill: 'none', stroke: series.color, 'stroke-width': 1.6}));
	if (series.points.length > 200)
		return;
	for (const [px, py] of series.points.filter(point => point[1] !== null))
		plot.append(svg('circle', {cx: x.at(px), cy: y.at(py), r: 2, fill: series.color},
			svg('title', {}, `${series.name}: ${format(py)}`)));
}

// Bands are periods on the x axis: steps and outages.
function drawBands(plot, bands, x, bottom) {
	let labelled = -Infinity;
	for (const band of bands) {
		const left = x.at(band.at), width = Math.max(x.at(band.at + band.seconds) - left, 2);
		plot.append(svg('rect', {x: left, y: TOP, width, height: bottom - TOP, fill: band.color,
			opacity: width > 4 ? 0.2 : 0.7}, svg('title', {}, band.title)));
		if (band.label && left - labelled > 18) {
			plot.append(label(left, TOP - 6, 'middle', band.label));
			labelled = left;
		}
	}
}

// The x axis includes xValues, so charts with the same xValues can be read against each other.
function chart(series, {xFormat, yFormat, xScale = linearScale, yScale = linearScale, bands = [], xValues = []}) {
	const left = 80, bottom = 235, points = series.flatMap(s => s.points);
	const values = points.map(p => p[1]).filter(value => value !== null);
	if (values.length === 0)
		return note('Nothing was measured.');
	const x = xScale(points.map(p => p[0]).concat(bands.map(b => b.at + b.seconds), xValues), left, RIGHT);
	const y = yScale(values, bottom, TOP);
	const plot = svg('svg', {viewBox: `0 0 ${WIDTH} ${bottom + 25}`, role: 'img'});
	for (const tick of y.ticks)
		plot.append(line(left, y.at(tick), RIGHT, y.at(tick), 'var(--grid)'),
			label(left - 8, y.at(tick) + 4, 'end', yFormat(tick)));
	for (const tick of x.ticks)
		plot.append(label(x.at(tick), bottom + 18, 'middle', xFormat(tick)));
	drawBands(plot, bands, x, bottom);
	series.forEach((s, i) => {
		s.color ??= COLORS[i % COLORS.length];
		drawSeries(plot, s, x, y, yFormat);
	});
	return html('div', {}, legend(series), plot);
}

function spectrum(histograms) {
	const measured = histograms.filter(([, h]) => h?.count && h.spectrum);
	const largest = [...measured].sort(([, a], [, b]) => b.count - a.count).slice(0, COLORS.length);
	const series = measured.filter(entry => largest.includes(entry))
		.map(([name, h]) => ({name, points: h.spectrum.map((ns, i) => [10 ** (i / 10), ns])}));
	return html('div', {}, note(series.length < measured.length ? `The ${series.length} of ${measured.length} with the most samples.` : ''),
		chart(series, {xScale: logScale, yScale: logScale, yFormat: duration,
			xFormat: oneIn => 'p' + Number((100 - 100 / oneIn).toFixed(8))}));
}

// One measure with its own axis: the intervals of B against A, and of A against A.
function intervalPlot({name, effect, same, margin}) {
	const marks = margin === undefined ? [] : [margin];
	const x = linearScale([effect.share, same.share].flatMap(s => [s.low, s.high]).concat(marks), 200, RIGHT);
	const plot = svg('svg', {viewBox: `0 0 ${WIDTH} 68`, role: 'img'}, label(0, 30, 'start', name));
	for (const tick of x.ticks)
		plot.append(line(x.at(tick), 6, x.at(tick), 44, tick === 0 ? 'currentColor' : 'var(--grid)'),
			label(x.at(tick), 58, 'middle', percent(tick)));
	plot.append(...marks.map(mark => line(x.at(mark), 6, x.at(mark), 44, COLORS[2], 2)));
	for (const [{share}, y, color] of [[effect, 18, COLORS[1]], [same, 33, GREY]])
		plot.append(line(x.at(share.low), y, x.at(share.high), y, color, 3),
			svg('circle', {cx: x.at(share.at), cy: y, r: 4.5, fill: color}));
	return plot;
}

// Merges collapsed stacks into a tree of {name, weight, children}.
function callTree(stacks) {
	const newNode = (name, parent) => ({name, parent, weight: 0, children: new Map()}), root = newNode('all');
	for (const stack of Object.keys(stacks).sort()) {
		let node = root;
		root.weight += stacks[stack];
		for (const name of stack.split(';')) {
			if (name === node.name && name.startsWith('[')) // consecutive unnamed functions of one library
				continue;
			if (!node.children.has(name))
				node.children.set(name, newNode(name, node));
			node = node.children.get(name);
			node.weight += stacks[stack];
		}
	}
	return root;
}

// Callers are above their callees. A click zooms in on a frame, or out of the top one.
function flameGraph(stacks, highlighted) {
	const MIN_SHARE = 0.004, MAX_DEPTH = 24, root = callTree(stacks), graph = html('div', {class: 'flame'});
	const zoom = top => graph.replaceChildren(draw(top, top, 0));
	function draw(node, top, depth) {
		const bar = html('button', {class: highlighted.has(node.name) ? 'own' : '',
			title: `${node.name}: ${percent(node.weight / root.weight)}`}, node.name.replace(/^([a-z]\w*\.)+(?=[A-Z])/, ''));
		const callees = [...node.children.values()].filter(child => depth < MAX_DEPTH && child.weight >= MIN_SHARE * top.weight);
		bar.onclick = () => zoom(node === top ? root : node);
		return html('div', {style: `width:${node === top ? 100 : 100 * node.weight / node.parent.weight}%`}, bar,
			html('div', {class: 'callees'}, ...callees.map(child => draw(child, top, depth + 1))));
	}
	zoom(root);
	return graph;
}

// ---- pages ----

function heading(title, subtitle, kind, verdict, details) {
	document.title = title;
	document.body.append(html('h1', {}, title), note(subtitle), html('div', {class: 'verdict ' + kind},
		html('strong', {}, verdict), ...details.filter(Boolean).map(text => html('div', {}, text))));
}

function describeStep({step, fault}) {
	if (fault?.node === undefined)
		return step;
	const recovery = fault.recoverySeconds === undefined ? 'no recovery was seen' :
		fault.recoverySeconds ? `writes resumed after ${number(fault.recoverySeconds)} s` : 'writes were not interrupted';
	return `${step} (node ${fault.node}; ${recovery})`;
}

const ERROR_UNIT = 'Errors are counted per request or batch, so one response can have several.';

// The last fraction of a second of a phase is too short for a rate.
const wholeSeconds = phases => phases.flatMap(p => p.timeline.filter((s, i) => i === 0 || s.seconds > 0.5));
const allSeconds = phases => phases.flatMap(p => p.timeline);
const overTime = (entries, name, value) => ({name, points: entries.map(s => [s.at + s.seconds / 2, value(s) ?? null])});
const perSecond = member => s => member in s ? s[member] / s.seconds : null;
const timeAxis = phases => ({xFormat: s => count(s) + ' s', xValues: allSeconds(phases).map(s => s.at + s.seconds / 2)});
const hasMember = (phases, member) => allSeconds(phases).some(s => member in s);

// The response times of a workload are not only those of its writes.
function measuredRequests(phases) {
	const workloads = phases.filter(p => p.workload).length;
	return workloads === 0 ? 'writes' : workloads === phases.length ? 'all scheduled requests' :
		"writes, or of a workload's scheduled requests";
}

function renderTimeline({phases, steps, timelineOfWorstWorker}) {
	const seconds = allSeconds(phases), whole = wholeSeconds(phases);
	const bands = steps.map((s, i) => ({...s, color: GREY, label: String(i + 1), title: describeStep(s)}))
		.filter(s => s.load).concat(phases.flatMap(p => p.outages).map(o => ({...o, color: '#d52b00', title: 'unavailable'})));
	const axes = {...timeAxis(phases), bands, yFormat: count};
	section('Records per second', note(bands.length ? 'Grey: scenario steps. Red: writes unavailable.' : ''),
		chart([overTime(whole, 'acknowledged', perSecond('acked')), overTime(whole, 'failed', perSecond('errors')),
			overTime(whole, 'rejected', perSecond('rejected'))], axes));
	if (hasMember(phases, 'responses'))
		section('Responses and errors of all APIs, per second', note(ERROR_UNIT),
			chart([overTime(whole, 'responses', perSecond('responses')), overTime(whole, 'errors', perSecond('failures'))], axes));
	section(`Response time of ${measuredRequests(phases)}`,
		note(timelineOfWorstWorker ? "Each point is the worst worker's." : ''),
		chart(['p50', 'p99', 'p99.9', 'max'].map(name => overTime(seconds, name, s => s[name])),
			{...axes, yScale: logScale, yFormat: duration}));
	if (hasMember(phases, 'lag'))
		section('Consumer lag, records', chart([overTime(seconds, 'all groups', s => s.lag)], axes));
}

function renderSpectra(phases) {
	const plain = phases.filter(p => !p.workload);
	if (plain.length)
		section('Latency of writes by percentile', spectrum(plain.flatMap(p =>
			[[p.name + ': response time', p.latencyNs.response], [p.name + ': service time', p.latencyNs.service]])));
	for (const {name, workload} of phases.filter(p => p.workload)) {
		const prefix = phases.length > 1 ? name + ': ' : '';
		section(prefix + 'Response time of each API by percentile', spectrum(Object.entries(workload.apis)));
		if (workload.consumers?.length)
			section(prefix + 'End-to-end latency by percentile', spectrum(workload.consumers.map(c => [c.name, c.endToEnd])));
	}
}

function describeWorkload({name, workload, perSecond: {askedFrom, askedTo, responses}}) {
	const rate = value => count(Math.round(value * 10) / 10);
	const asked = askedFrom + askedTo === 0 ? 'at full speed' :
		`at a requested ${rate(askedFrom)}${askedTo === askedFrom ? '' : ' to ' + rate(askedTo)} requests/s`;
	return `Phase ${name}: workload ${workload.name} ${asked}; ${rate(responses)} requests/s of that rate were reached, and ` +
		`${count(workload.responses)} requests got a response, with those that follow the data. ` +
		['clients', 'topics', 'partitions', 'groups', 'connections'].map(key => `${key} ${count(workload[key])}`)
			.join(', ').replace(/^c/, 'C') + '.';
}

function describeFailures({name, workload}) {
	const failed = Object.entries(workload.failed).filter(([, n]) => n > 0).map(([api, n]) => `${count(n)} ${api}`);
	return failed.length > 0 && `Failed requests of phase ${name}: ${failed.join(', ')}.`;
}

function renderSteps(steps) {
	const periods = (step, format) => step.load ? Object.values(step.load).map(format).join(' / ') : '-';
	section('Steps', table(['step', 'start', 'duration', 'outcome', 'p99 before / during / after', 'errors'],
		steps.map((s, i) => [`${i + 1}. ${describeStep(s)}`, number(s.at) + ' s', duration(s.seconds * 1e9),
			s.ok ? 'ok' : s.why, periods(s, p => p.acked ? duration(p.p99Ns) : '-'), periods(s, p => count(p.errors))])));
}

function renderGroups(phases) {
	const groups = phases.flatMap(p => ['group', 'copy'].filter(role => p[role]).map(role => [`${p.name}, ${role}`, p[role]]));
	const counts = {processed: 'processed', skipped: 'skipped', reprocessed: 'reprocessed', offsetsWentBack: 'offset regressions',
		stalledPartitions: 'stalled partitions', copied: 'copied', copiesMissing: 'copies missing', copiesDuplicated: 'copies duplicated'};
	if (groups.length)
		section('Consumer groups', table(['group', ...Object.values(counts), 'rebalance pause: median / longest',
			'end-to-end latency: p50 / p99'],
			groups.map(([name, {total, pauseNs, endToEndNs}]) => [name, ...Object.keys(counts).map(key => count(total[key])),
				pauseNs.count ? `${duration(pauseNs.p50)} / ${duration(pauseNs.max)}` : '-',
				endToEndNs?.count ? `${duration(endToEndNs.p50)} / ${duration(endToEndNs.p99)}` : '-'])));
}

function renderRun(result) {
	const {phases, violations, doubt} = result, findings = ['read', 'lost', 'duplicated', 'reordered', 'corrupt'];
	const workloads = phases.filter(p => p.workload);
	const kind = violations ? 'fail' : doubt ? 'inconclusive' : 'pass';
	heading(result.name || 'loadgen run', `${result.target}, ${new Date(result.beganMs).toISOString()}` +
		(result.workers ? `, ${result.workers} workers` : ''), kind, result.headline,
		[...result.findings.slice(0, 20), violations && doubt, ...workloads.map(describeFailures)]);
	document.body.append(...workloads.map(p => html('p', {}, describeWorkload(p))));
	const outcomes = Object.entries({rejected: p => p.records.refused + p.records.refusedWithBatch,
		failed: p => p.records.failed + p.records.unknown, aborted: p => p.total.fates?.aborted})
		.filter(([, of]) => phases.some(of));
	document.body.append(table(['phase', 'sent', 'acked', 'acked/s', ...outcomes.map(([name]) => name), ...findings,
		'writes unavailable', workloads.length ? 'p99 of scheduled requests' : 'p99'],
		phases.map(p => [`${p.name} (${p.workload ? 'workload' : p.engine})`, count(p.records.sent), count(p.records.acked), number(p.perSecond.acked),
			...outcomes.map(([, of]) => count(of(p))),
			...findings.map(name => count(p.total[name])), number(p.unavailableSeconds) + ' s',
			p.latencyNs.response.count ? duration(p.latencyNs.response.p99) : '-'])),
		...phases.filter(p => p.limit).map(p => note(`${p.name}: ${p.limit}`)),
		...phases.filter(p => p.ramp && !p.records.throttledResponses).map(p => note(
			`${p.name}: the highest rate with a p99 response time within ` +
			`${p.ramp.latencyLimitMs} ms was ${number(p.ramp.highestRate)} ${p.workload ? 'requests' : 'records'}/s`)),
		...phases.filter(p => p.acks === 0).map(p => note(`${p.name}: with acks=0, the broker's rate was not measured, ` +
			'and records that arrive after the final read count as lost')));
	for (const history of result.histories ?? [])
		section('History of ' + history.title,
			html('pre', {}, history.events.map(e => `${e.at.toFixed(3).padStart(9)} s  ${e.text}`).join('\n')));
	phases.forEach((p, i) => result.phaseTables[i].forEach(t => renderFigures(t, phases.length > 1 ? p.name + ': ' : '')));
	renderGroups(phases);
	renderTimeline(result);
	if (result.steps.length)
		renderSteps(result.steps);
	renderSpectra(phases);
	section('The report in the terminal', html('pre', {}, result.terminal.trim()));
}

function renderSideBySide({compared, tables}) {
	const phases = compared.flatMap(r => r.phases), axes = {...timeAxis(phases), yFormat: count};
	const plot = (title, entries, value, options) => section(title,
		chart(compared.map(r => overTime(entries(r.phases), r.label, value)), {...axes, ...options}));
	const spectra = histograms => spectrum(compared.flatMap(r => r.phases.flatMap(p =>
		histograms(p).map(([name, h]) => [[r.label, r.phases.length > 1 && p.name, name].filter(Boolean).join(', '), h]))));
	document.title = 'loadgen report';
	document.body.append(html('h1', {}, 'Loads side by side'), ...compared.map(r => html('p', {},
		html('strong', {}, r.label + ': '), `${r.file}, against ${r.target}`, note(r.headline))));
	tables.forEach(figures => renderFigures(figures));
	plot('Acknowledged records per second', wholeSeconds, perSecond('acked'));
	if (hasMember(phases, 'failures'))
		plot('Errors of all APIs, per second', wholeSeconds, perSecond('failures'));
	plot(`p99 response time of ${measuredRequests(phases)}`, allSeconds, s => s.p99, {yScale: logScale, yFormat: duration});
	if (hasMember(phases, 'lag'))
		plot('Consumer lag, records', allSeconds, s => s.lag);
	section('Response time of writes by percentile',
		spectra(p => [['', p.workload ? p.workload.apis?.Produce : p.latencyNs.response]]));
	if (phases.some(p => p.workload?.consumers?.length))
		section('End-to-end latency by percentile', spectra(p => (p.workload?.consumers ?? []).map(c => [c.name, c.endToEnd])));
}

const MEASURES = {cpu: 'CPU per request', service: 'time per request, full speed', p50: 'p50', p99: 'p99', 'p99.9': 'p99.9',
	throughput: 'maximum requests/s'};

function renderComparison(comparison, margin) {
	const measures = Object.keys(MEASURES).filter(key => comparison[key]).map(key => ({name: MEASURES[key],
		effect: comparison[key], same: comparison[key + 'Same'],
		margin: ['cpu', 'service'].includes(key) && margin >= 0 ? margin : undefined,
		unit: key === 'throughput' ? 'PerSecond' : 'Ns', format: key === 'throughput' ? number : duration}));
	section('doseUs' in comparison ? `Added delay of ${comparison.doseUs} µs` : 'B against the baseline A, with 95 % confidence intervals',
		table(['', 'A', 'B', 'B - A', 'B / A - 1', 'noise'], measures.map(({name, effect, same, unit, format}) => [name,
			format(effect['a' + unit]), format(effect['b' + unit]), range(effect['difference' + unit], format),
			range(effect.share, percent), percent(Math.max(-same.share.low, same.share.high))])),
		html('br', {}), legend([{name: 'B against A', color: COLORS[1]}, {name: 'noise: what no change could show', color: GREY},
			...margin >= 0 ? [{name: 'margin, ' + percent(margin), color: COLORS[2]}] : []]), ...measures.map(intervalPlot));
}

function renderApis(apis) {
	const cells = effect => [duration(effect.aNs), range(effect.differenceNs, duration)];
	section('Latency by API', table(['', 'share', 'p50 A', 'B - A', 'p99 A', 'B - A'],
		Object.entries(apis).map(([name, api]) => [name, percent(api.share), ...cells(api.p50), ...cells(api.p99)])));
}

const GAUGES = {resident: 'resident memory', threads: 'threads', fileDescriptors: 'file descriptors', mappings: 'memory mappings',
	timers: 'POSIX timers'};

function renderMemory({retained, readings, growing, heapBytes, process = {}}) {
	const row = (name, effect) => [name, bytes(effect.aBytes), bytes(effect.bBytes), range(effect.differenceBytes, bytes)];
	section('Memory', table(['per request', 'A', 'B', 'B - A'], [row('retained', retained)]),
		table(['process', 'at the end', 'B - A per million requests', ''], Object.entries(process).map(([key, gauge]) => {
			const format = key === 'resident' ? bytes : number;
			return [GAUGES[key], format(gauge.level), range(gauge.perRequest, n => format(n * 1e6)), gauge.growing ? 'growing' : 'stable'];
		})),
		note(`B's ${growing ? 'memory had not levelled off' : "growth over A's was below the leak threshold"} at the end, with a heap of ${bytes(heapBytes)}. ` +
			'The plot shows the growth during the requests of each variant.'),
		chart(['A', 'B'].map(name => ({name, points: [[0, 0],
			...readings.filter(r => r.variant === name).map(r => [r.requests, r.retainedBytes])]})),
			{xFormat: count, yFormat: bytes}));
}

function renderSweep({rates, saturatesAt}) {
	const series = ['p50', 'p99'].flatMap(key => ['a', 'b'].map(side => ({name: `${side.toUpperCase()} ${key}`,
		points: rates.map(entry => [entry[side].throughput, entry[side][key]])})));
	section('Latency against throughput', ...['a', 'b'].map(side => note(side.toUpperCase() +
		(saturatesAt[side] ? ` saturates at ${count(saturatesAt[side])} requests/s.` : ' sustains all rates.'))),
		chart(series, {xFormat: rate => count(rate) + '/s', yScale: logScale, yFormat: duration}));
}

function renderProfile({frames, callees = [], apis, blocked, allocations, samples, fullSpeed, notes, stacks}) {
	const TOP_SITES = 10, place = site => site.line ? [site.file, site.line].filter(Boolean).join(':') : '-';
	const sites = (list, heads, more = () => []) => table(['function', 'line', ...heads],
		list.slice(0, TOP_SITES).map(site => [site.name, place(site), percent(site.share), ...more(site)]));
	section('Hottest functions of the plugin', sites(frames, ['share of time']),
		note(`${count(samples)} samples, taken at ${fullSpeed ? 'full speed' : 'the measured rate'}.`), ...notes.map(note));
	if (frames.length)
		section('Flame graph', note('Width is time, and callers are above their callees. The hot functions of the plugin ' +
			'are orange. Click a frame to zoom in, and the top frame to zoom out.'),
			flameGraph(stacks, new Set(frames.map(frame => frame.name))));
	if (callees.length)
		section('Calls of libraries and helpers', sites(callees, ['share of time']));
	if (blocked.length)
		section('Blocked time', sites(blocked, ['share of time', 'on'], site => [site.on]));
	if (allocations.length)
		section('Allocation sites', sites(allocations, ['share of bytes']));
	section('Time inside the hook', table(['API', 'calls', 'per call', 'share of time'],
		apis.map(api => [api.api, count(api.calls), duration(api.nsPerCall), percent(api.share)])));
}

function describeTimer({timer: {aCores, differenceCores: added}, rate}) {
	return `Timer work, which goes on without requests: B adds ${'low' in added ? range(added, percent) : percent(added.at)} ` +
		`of a core to A's ${percent(aCores)}.` +
		(rate ? ` At this rate, that is ${signed(added.at * 1e9 / rate, duration)} of the change in CPU per request.` : '');
}

// Results of earlier releases have no coverage.
function describeHottest({name, share}, {coverage}) {
	return `Hottest function: ${name}, with ${percent(share)} of the sampled time.` +
		(coverage === undefined ? '' : ` The samples cover ${percent(coverage)} of the time inside the plugin.`);
}

function renderCost(result) {
	document.body.className = 'cost';
	const hottest = result.profile?.frames[0];
	const name = variant => typeof variant === 'string' ? variant : variant.classes || 'none';
	heading(result.name || 'loadgen cost', (result.line ? '' : `A: ${name(result.a)}. B: ${name(result.b)}. `) +
		(result.workload ? `Workload: ${result.workload.name}. ` : '') +
		(result.rate ? `${count(result.rate)} requests/s on ${result.connections} connections. ` : '') +
		`${result.machine.processors} × ${result.machine.processor}, load average ${number(result.machine.load)}.`,
		result.verdict, result.headline ?? result.verdict, [result.headline ? result.warning : result.why,
			result.timer && describeTimer(result), hottest && describeHottest(hottest, result.profile)]);
	document.body.append(...result.notes.map(text => note('Note: ' + text)));
	result.comparisons.forEach(comparison => renderComparison(comparison, result.margin));
	if (result.starts)
		section('CPU per request in each start', table(['start', 'A', 'B', 'B / A - 1'], result.starts.map(({aNs, bNs}, i) =>
			[i + 1, duration(aNs), duration(bNs), signed(bNs / aNs - 1, percent)])));
	if (!result.windows)
		return;
	for (const [part, render] of [[result.profile, renderProfile], [result.apis, renderApis], [result.memory, renderMemory],
		[result.sweep, renderSweep]])
		if (part)
			render(part);
	section('Latency by percentile', spectrum([['A', result.latencyNs.a], ['B', result.latencyNs.b]]));
	for (const key of ['cpu', 'p50', 'p99', 'throughput'].filter(key => result.comparisons[0][key]))
		section(`${MEASURES[key]} in each measurement window`, chart(['A', 'B'].map(variant => ({name: variant,
			points: result.windows.filter(w => w.variant === variant && key in w).map(w => [w.at, w[key]])
				.sort((a, b) => a[0] - b[0])})),
			{xFormat: s => count(s) + ' s', xValues: result.windows.map(w => w.at), yFormat: key === 'throughput' ? count : duration}));
}

const embedded = JSON.parse(document.getElementById('result').textContent);
(embedded.comparisons ? renderCost : embedded.compared ? renderSideBySide : renderRun)(embedded);
