configMapGenerator: [{name: mapping, files: [mirror.yaml]}]
