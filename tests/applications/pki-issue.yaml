pki/issue/web: {}
