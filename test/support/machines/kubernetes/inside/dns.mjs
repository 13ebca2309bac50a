// The DNS server of the cluster. It resolves the names of services and their pods, and forwards nothing.
import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';

const [TOKEN] = readFileSync('tokens.csv', 'utf8').split(',');
const NAME = /^(?:(?<host>[^.]+)\.)?(?<service>[^.]+)\.(?<namespace>[^.]+)\.svc\.cluster\.local$/;
const HEADER_BYTES = 12;
const TYPE_A = 1;
const FLAGS_FOUND = [0x85, 0x80];
const FLAGS_NO_SUCH_NAME = [0x85, 0x83];
/** A pointer to the name in the question, type A, class IN, a time to live of 1 s, and the length of an address. */
const RECORD_START = [0xc0, HEADER_BYTES, 0, 1, 0, 1, 0, 0, 0, 1, 0, 4];

async function get(path) {
  const response = await fetch(`https://127.0.0.1:6443${path}`, { headers: { authorization: `Bearer ${TOKEN}` } });
  return response.json();
}

async function resolve(name) {
  const { host, service, namespace } = NAME.exec(name)?.groups ?? {};
  if (service === undefined) return [];
  const { spec } = await get(`/api/v1/namespaces/${namespace}/services/${service}`);
  if (spec === undefined) return [];
  if (spec.clusterIP !== 'None') return host === undefined ? [spec.clusterIP] : [];
  const selector = `labelSelector=kubernetes.io/service-name=${service}`;
  const slices = await get(`/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?${selector}`);
  return slices.items
    .flatMap((slice) => slice.endpoints ?? [])
    .filter((endpoint) => endpoint.conditions.ready && (host === undefined || endpoint.hostname === host))
    .map((endpoint) => endpoint.addresses[0]);
}

function parseQuestion(query) {
  const labels = [];
  let offset = HEADER_BYTES;
  while (query[offset] > 0) {
    const end = offset + 1 + query[offset];
    labels.push(query.toString('latin1', offset + 1, end));
    offset = end;
  }
  return {
    name: labels.join('.').toLowerCase(),
    type: query.readUInt16BE(offset + 1),
    bytes: query.subarray(HEADER_BYTES, offset + 5),
  };
}

async function answer(query) {
  const question = parseQuestion(query);
  const addresses = await resolve(question.name);
  const flags = addresses.length > 0 ? FLAGS_FOUND : FLAGS_NO_SUCH_NAME;
  const answers = question.type === TYPE_A ? addresses : [];
  const counts = [0, 1, 0, answers.length, 0, 0, 0, 0];
  const records = answers.flatMap((address) => [...RECORD_START, ...address.split('.').map(Number)]);
  return Buffer.from([...query.subarray(0, 2), ...flags, ...counts, ...question.bytes, ...records]);
}

const socket = createSocket('udp4');
socket.on('message', (query, client) => {
  answer(query).then((response) => socket.send(response, client.port, client.address), console.error);
});
socket.bind(53, process.env.GATEWAY);
