#!/usr/bin/env bash
# SPDX-License-Identifier: Apache-2.0
# Updates what is derived in this folder: the chart's version, its copies of our alerts and of NOTICE,
# and the plain manifests, which are the chart with plain-values.yaml. Needs helm.
set -euo pipefail
cd "$(dirname "$0")"

version=$(sed -n 's/^#define TOCSIN_VERSION "\(.*\)".*/\1/p' ../base/core/version.h)
sed -i -E "s/^(version|appVersion): .*/\1: $version/" chart/Chart.yaml
cp monitoring/alerts.yml chart/files/alerts.yml
cp ../NOTICE chart/NOTICE

for file in alertmanager vmalert network; do
    {
        echo "# SPDX-License-Identifier: Apache-2.0"
        echo "# Made by docker/render.sh from docker/chart. Change a copy, or patch it with kustomize."
        helm template tocsin chart --no-hooks --values plain-values.yaml --show-only "templates/$file.yaml" |
            sed '1d; /^# Source: /d; /^$/d; /managed-by: Helm$/d; /^  namespace: /d'
    } >"kubernetes/$file.yaml"
done
