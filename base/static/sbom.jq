# SPDX-License-Identifier: Apache-2.0
# Makes a CycloneDX document from lines "<artifact> <Debian source package> <version>". Takes $version and $commit.
def purl:
  if .name == "gcc" then "pkg:generic/gcc@\(.version)" # the static programs' compiler is not Debian's
  else "pkg:deb/debian/\(.name | @uri)@\(.version | @uri)?arch=source&distro=debian-12" end;

[inputs | split(" ") | {artifact: .[0], name: .[1], version: .[2]}] as $rows
| ($rows | map(.artifact) | unique) as $artifacts
| {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: {component: {
      type: "application", "bom-ref": "tocsin", name: "tocsin", $version,
      licenses: [{license: {id: "Apache-2.0"}}], properties: [{name: "commit", value: $commit}]}},
    components: [
      ($artifacts[] | {type: "application", "bom-ref": ., name: ., $version}),
      ($rows | unique_by(purl)[] | {type: "library", "bom-ref": purl, name, version, purl: purl})],
    dependencies: [
      {ref: "tocsin", dependsOn: $artifacts},
      ($rows | group_by(.artifact)[] | {ref: .[0].artifact, dependsOn: map(purl)})]
  }
