"""CEL selectors that kube-scheduler 1.34.3 evaluates to true on `SELECTOR_SLICE`.

`python -m scripts.compare_scheduler BIN_DIR --selectors` checks that.
"""

from tests.engine.device_builders import DRIVER, a_slice

_VALUES = {
    "model": {"string": "NVIDIA A100-40GB"},
    "name": {"string": "eth12"},
    "cores": {"int": 108},
    "spare": {"bool": True},
    "firmware": {"version": "1.2.0"},
    "address": {"string": "10.1.2.3/24"},
}
SELECTOR_SLICE = a_slice("n1", "", attributes=_VALUES)
SELECTORS = [
    line.replace("$", f"device.attributes['{DRIVER}']")
    for line in """
$.name.substring(3) == '12' && $.name.substring(0, 3) == 'eth' && $.name.substring(5) == ''
int($.name.substring(3)) % 2 == 0
$.name.charAt(1) == 't' && $.name.charAt(5) == '' && 'naïve'.charAt(3) == 'v'
$.model.indexOf('A') == 5 && $.model.indexOf('A', 6) == 7 && $.model.indexOf('Z') == -1 && $.model.indexOf('') == 0
$.model.lastIndexOf('0') == 13 && $.model.lastIndexOf('0', 12) == 10 && $.model.lastIndexOf('') == 16
$.model.replace('0', '') == 'NVIDIA A1-4GB' && $.model.replace('0', 'o', 1) == 'NVIDIA A1o0-40GB'
'ab'.replace('', '-') == '-a-b-' && 'aa'.replace('a', 'b', 0) == 'aa' && 'aa'.replace('a', 'b', -1) == 'bb'
'a,b,c'.split(',', 2) == ['a', 'b,c'] && 'a,b'.split(',', 0) == [] && 'a,b'.split(',', -1) == ['a', 'b']
'abc'.split('') == ['a', 'b', 'c'] && 'abc'.split('', 2) == ['a', 'bc'] && ''.split(',') == ['']
$.model.find('[0-9]+') == '100' && $.model.find('z+') == ''
$.model.findAll('[0-9]+') == ['100', '40'] && $.model.findAll('[0-9]+', 1) == ['100']
'a1b2'.findAll('([a-z])([0-9])') == ['a1', 'b2']
string($.cores) == '108' && string($.spare) == 'true' && string($.name) == 'eth12' && string(1u) == '1'
string(1.5) == '1.5' && string(2.0) == '2' && string(-0.25) == '-0.25' && string(123456.0) == '123456'
bool('true') && !bool('f') && bool($.spare)
$.cores > 107.5 && $.cores <= 108.0 && 107.5 < $.cores && $.cores >= 108u && 1 < 1.5 && !(2u > 2.5)
$.cores == 108.0 && $.cores != '108' && $.spare != 1
$.name < 'eth2' && false < true
$.cores in [108] && !($.cores in ['108']) && $.cores in [108.0] && 'name' in $
sets.contains(['a', 'eth12'], [$.name]) == true
sets.contains([1, 2], []) && !sets.contains([1], [1, 2]) && sets.equivalent([1, 1, 2], [2, 1])
sets.intersects([1, 2], [2, 3]) && !sets.intersects([1], [])
$[?'cores'].orValue(0) == 108 && $[?'other'].orValue(7) == 7 && !$[?'other'].hasValue()
$[?['name'][0]].value() == 'eth12' && '[?'.size() == 2
device.attributes[?'other.example.com'].hasValue()
device.attributes[?'other.example.com'].model.orValue('none') == 'none'
device.attributes[?'gpu.example.com'].?cores.orValue(0) == 108
device.attributes[?'gpu.example.com']['cores'].hasValue()
[1, 2][?1].value() == 2 && ![1, 2][?2].hasValue()
optional.of(1).value() == 1 && !optional.none().hasValue() && !optional.ofNonZeroValue('').hasValue()
$.?other.or($.?cores).value() == 108 && optional.of(1) == optional.of(1) && optional.of(1) != optional.none()
$.?cores.optMap(n, n + 1).value() == 109 && !$.?other.optMap(n, n + 1).hasValue()
!$.?cores.optFlatMap(n, $.?other).hasValue()
semver('v1.2', true) == $.firmware && semver('01.02.00', true) == $.firmware && semver('1', true).minor() == 0
isSemver('v1.2', true) && !isSemver('v1.2') && !isSemver('v1.2', false) && !isSemver('1.2-rc', true)
semver('v1.2.0-rc.1', true).isLessThan($.firmware)
[1, 2, 2].isSorted() && ![2, 1].isSorted()
[1, 2, 3].sum() == 6 && [0.5, 1.0].sum() == 1.5 && [3, 1, 2].min() == 1 && [1, 3].max() == 3
[1, 2, 1].indexOf(1) == 0 && [1, 2, 1].lastIndexOf(1) == 2 && [1].indexOf(5) == -1
[1, 2, 3].map(n, n > 1, n * 2) == [4, 6] && [1, 2, 3].filter(n, n > 2) == [3]
[5, 6].all(i, n, n == i + 5) && ![5, 6].exists(i, n, i == n) && [5, 6].existsOne(i, n, n == 6)
$.exists(key, value, key == 'cores' && value == 108)
[5, 6].transformList(i, n, i + n) == [5, 7] && [5, 6].transformList(i, n, i > 0, n) == [6]
{'a': 1}.transformMap(key, n, n + 1).a == 2
[1, 2].first().value() == 1 && [1, 2].last().value() == 2
cidr($.address).containsIP('10.1.2.200') && !cidr($.address).containsIP(ip('10.1.3.1'))
cidr('10.0.0.0/8').containsCIDR($.address) && !cidr($.address).containsCIDR(cidr('10.0.0.0/8'))
cidr($.address).prefixLength() == 24 && cidr($.address).masked() == cidr('10.1.2.0/24')
string(cidr($.address).ip()) == '10.1.2.3' && string(cidr($.address)) == '10.1.2.3/24'
isIP('::1') && !isIP('01.2.3.4') && !isIP('::ffff:1.2.3.4') && !isIP('fe80::1%eth0') && !isIP('1')
isCIDR($.address) && !isCIDR('10.0.0.0') && !isCIDR('10.0.0.0/33') && !isCIDR('10.0.0.0/255.0.0.0')
ip('::1').family() == 6 && ip('127.0.0.1').isLoopback() && ip('0.0.0.0').isUnspecified()
ip('10.0.0.1').isGlobalUnicast() && ip('169.254.0.1').isLinkLocalUnicast() && !ip('224.0.0.1').isGlobalUnicast()
ip.isCanonical('2001:db8::1') && !ip.isCanonical('2001:DB8::1') && !cidr('::/0').containsIP('1.2.3.4')
isURL('https://example.com/a') && !isURL('example.com') && url('https://example.com:80/a').getPort() == '80'
url('https://example.com:80/a').getHost() == 'example.com:80' && url('http://a.b/c').getEscapedPath() == '/c'
url('http://a.b?k=1&k=2').getQuery()['k'] == ['1', '2'] && url('http://a.b').getScheme() == 'http'
!device.allowMultipleAllocations
$.name.substring(9) == '' || true
""".strip().splitlines()
]
UNCHECKED_SELECTORS = [
    "['a', 'b'].join() == 'ab' && ['a', 'b'].join('-') == 'a-b' && ['a', 'b'].isSorted() && ['a', 'b'].max() == 'b'",
    "[1, 2, 3].slice(1, 2) == [2] && [[1], [2, 3]].flatten() == [1, 2, 3] && [1, 1, 2].distinct() == [1, 2]",
    "[1, 2].reverse() == [2, 1] && [2, 1].sort() == [1, 2] && lists.range(3) == [0, 1, 2]",
    "['bb', 'a'].sortBy(text, text.size()) == ['a', 'bb']",
]
"""True by the documentation of the functions. The 1.34 API server finds the first too costly, and lacks the others."""
